---
- name: Look for hooks in the files
  fairway.gslb.stage:
    directory: "{{ fairway_directory }}"
    files: "{{ fairway_files }}"
  register: _fairway_stage
  when: inventory_hostname in fairway_name_servers and not _fairway_has_hook_password

- name: Decide whether the hooks get access
  ansible.builtin.set_fact:
    _fairway_has_hooks: "{{ _fairway_has_hook_password or stages | selectattr('has_hooks', 'defined') | map(attribute='has_hooks') is any }}"
  vars:
    stages: "{{ ansible_play_batch | map('extract', hostvars, '_fairway_stage') | list }}"

- name: Validate the variables
  ansible.builtin.fail:
    msg: "{{ problems | join('; ') }}."
  vars:
    for_checks:
      fairway_check_password: "{{ fairway_check_password }}"
    for_hooks:
      fairway_hook_password: "{{ fairway_hook_password }}"
    problems: >-
      {{ _fairway_clients | fairway.gslb.variable_problems(_fairway_servers, for_checks | combine(for_hooks)) if _fairway_has_hooks
         else (_fairway_clients + _fairway_servers) | fairway.gslb.login_problems(for_checks) }}
  run_once: true # noqa: run-once[task]
  when: problems | length > 0

- name: Wait until no hook runs
  fairway.gslb.idle:
    timeout: "{{ fairway_hook_timeout }}"
  when: inventory_hostname in fairway_name_servers

# Ansible itself needs it to become postgres.
- name: Install sudo
  fairway.gslb.packages:
    names: [sudo]
  when: inventory_hostname in fairway_databases

- name: Find the PostgreSQL servers
  fairway.gslb.postgresql_survey:
    port: "{{ _fairway_server.port }}"
  become: true
  become_user: postgres
  register: _fairway_postgresql
  when: inventory_hostname in fairway_databases

- name: Require every host
  ansible.builtin.import_tasks: ../../name_server/tasks/require_all.yaml

- name: Require one primary with its standbys
  ansible.builtin.fail:
    msg: "{{ _fairway_servers | fairway.gslb.replication_problems | join('; ') }}."
  run_once: true # noqa: run-once[task]
  when: _fairway_servers | fairway.gslb.replication_problems | length > 0

- name: Prepare the name servers
  when: inventory_hostname in fairway_name_servers and _fairway_has_hooks
  block:
    - name: Install the programs that the hooks call
      fairway.gslb.packages:
        names: "{{ ['jq', 'openssh-client'] + (['fence-agents', 'ipmitool'] if _fairway_servers | selectattr('agents') | list else []) }}"

    - name: Create the ssh key of the hooks
      fairway.gslb.hook_key:
      register: _fairway_key

- name: Prepare the databases
  ansible.builtin.import_tasks: database.yaml
  when: inventory_hostname in fairway_databases

- name: Require every host
  ansible.builtin.import_tasks: ../../name_server/tasks/require_all.yaml

# Without a database machine its paths and host keys are unknown, so there are no files. The role name_server reports that.
- name: Pass the settings of the hooks to the role name_server
  ansible.builtin.set_fact:
    _fairway_generated: "{{ _fairway_generated | default({}) | combine({fairway_postgresql_settings: files}) }}"
  vars:
    files: "{{ {} if fairway_databases | intersect(_fairway_left_out)
      else _fairway_servers | fairway.gslb.hook_files(fairway_postgresql_settings, fairway_discard_unlogged) }}"
  no_log: true
  when: inventory_hostname in fairway_name_servers and _fairway_has_hooks
