---
# Secrets have the type raw, because the error for a wrong type may quote the value. The role validates them.
argument_specs:
  main:
    short_description: Connect the checks and the shipped hooks to existing PostgreSQL servers
    description: See docs/ansible.md in Fairway's manual.
    options:
      fairway_check_password:
        description: The password of the PostgreSQL role fairway. Required.
        type: raw
      fairway_hook_password:
        description: The password of the PostgreSQL role fairway_hooks. Required if a file has hooks. Without both, only the checks get access.
        type: raw
      fairway_directory:
        description: The directory that is copied to /etc/fairway. Relative paths begin at the playbook.
        type: str
        default: fairway
      fairway_files:
        description: Further files for /etc/fairway, as a mapping of names to contents.
        type: dict
        default: {}
      fairway_name_servers:
        description: The name servers. The default is the group name_servers.
        type: list
        elements: str
      fairway_databases:
        description: One database machine for each datacenter. The default is the group databases.
        type: list
        elements: str
      fairway_postgresql_settings:
        description: The name of the hooks' settings file. A second database needs another.
        type: str
        default: postgresql.conf
      fairway_discard_unlogged:
        description: The unlogged tables that a switchover may empty, as C(DATABASE.SCHEMA.TABLE). C(*) matches any text.
        type: list
        elements: str
        default: []
      fairway_address:
        description: For each host, the IP address that the other machines see. The default is ansible_host.
        type: str
      fairway_datacenter:
        description: For each database machine, its datacenter in fairway.yaml. Required there for hooks.
        type: str
      fairway_fence_agents:
        description: For each database machine, a list of mappings with C(agent), C(options) and optionally C(outside).
        type: raw
      fairway_postgresql_port:
        description: For each database machine, the port of PostgreSQL.
        type: int
        default: 5432
      fairway_hook_timeout:
        description: Seconds to wait for a switch or a hook.
        type: int
        default: 660
  preflight:
    short_description: Install the boot fences, run preflight, and wait until any automatic failover is ready
    description: See docs/ansible.md in Fairway's manual.
    options:
      fairway_name_servers:
        description: The name servers. The default is the group name_servers.
        type: list
        elements: str
      fairway_databases:
        description: One database machine for each datacenter. The default is the group databases.
        type: list
        elements: str
      fairway_timeout:
        description: Seconds for a node or etcd to become healthy, and for failover to become ready.
        type: int
        default: 120
      fairway_hook_timeout:
        description: Seconds to wait for a switch or a hook.
        type: int
        default: 660
