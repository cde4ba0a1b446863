---
fairway_name_servers: "{{ groups['name_servers'] }}"
fairway_databases: "{{ groups['databases'] }}"
fairway_postgresql_settings: postgresql.conf
fairway_discard_unlogged: []
fairway_check_password: ""
fairway_hook_password: ""
fairway_directory: fairway
fairway_files: {}
fairway_timeout: 120
fairway_hook_timeout: 660
