---
# Fill in each value, and encrypt this file with `ansible-vault encrypt`. `!unsafe` keeps a value from being read as a template.

# A new password for the role that checks PostgreSQL.
fairway_check_password: !unsafe ""
# A new password for the hooks' role. While it is empty and fairway.yaml has no `hooks`, the hooks get no access.
fairway_hook_password: !unsafe ""
# New passwords for etcd's users fairway and root. A pair needs neither.
fairway_etcd_password: !unsafe ""
fairway_etcd_root_password: !unsafe ""
# The passwords of the fence agents in inventory.yaml. Only hooks need them.
bmc_password: !unsafe ""
provider_password: !unsafe ""
# Your pager: webhook or slack with pager_url, or pagerduty with pager_routing_key.
pager_receiver: webhook
pager_url: !unsafe ""
pager_routing_key: !unsafe ""
