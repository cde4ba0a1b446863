---
_fairway_clients: "{{ fairway_name_servers | fairway.gslb.hosts(hostvars) }}"
_fairway_servers: "{{ fairway_databases | fairway.gslb.hosts(hostvars) }}"
_fairway_server: "{{ [inventory_hostname] | fairway.gslb.hosts(hostvars) | first }}"
_fairway_left_out: "{{ (fairway_name_servers + fairway_databases) | difference(ansible_play_hosts_all) | sort }}"
_fairway_has_hook_password: "{{ fairway_hook_password is not none and fairway_hook_password | string | length > 0 }}"
# Marks the lines that the role adds to a file.
_fairway_title: Fairway, {{ fairway_postgresql_settings }}
