---
# Builds the cluster of docs/cluster-operations.md, or the pair of docs/postgresql.md, on two PostgreSQL servers that already replicate. See docs/ansible.md.
- name: Connect the checks and any hooks to PostgreSQL
  hosts: name_servers:databases
  become: true
  gather_facts: false
  roles:
    - fairway.gslb.postgresql

- name: Set up paging
  ansible.builtin.import_playbook: paging.yaml

- name: Set up etcd, unless the name servers are a pair or have one of yours
  hosts: name_servers
  become: true
  gather_facts: false
  roles:
    - fairway.gslb.etcd

- name: Install the name servers, and roll out their configuration
  hosts: name_servers
  become: true
  gather_facts: false
  roles:
    - fairway.gslb.name_server

- name: Verify the failover
  hosts: name_servers:databases
  become: true
  gather_facts: false
  tasks:
    - name: Run preflight, and wait until any automatic failover is ready
      ansible.builtin.import_role:
        name: fairway.gslb.postgresql
        tasks_from: preflight

- name: Test the pager
  ansible.builtin.import_playbook: test-page.yaml
