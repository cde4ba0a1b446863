---
# Relative paths begin in the playbook's directory.
fairway_directory: fairway
fairway_files: {}
fairway_package: fairway
fairway_ca_directory: ca
fairway_force: false
fairway_verify: true
fairway_timeout: 120
# Above the 10 minutes of the shipped hook rejoin.
fairway_hook_timeout: 660
