---
- name: Create the roles
  fairway.gslb.postgresql_access:
    address: "{{ _fairway_server.address }}"
    port: "{{ _fairway_server.port }}"
    is_primary: "{{ _fairway_postgresql.is_primary }}"
    ports: "{{ _fairway_servers | map(attribute='port') | list }}"
    check_password: "{{ fairway_check_password }}"
    hook_password: "{{ fairway_hook_password if _fairway_has_hooks else omit }}"
    title: "{{ _fairway_title }}"
  become: true
  become_user: postgres
  register: _fairway_access

- name: Admit the roles in pg_hba.conf
  fairway.gslb.postgresql_hba:
    port: "{{ _fairway_server.port }}"
    name_servers: "{{ _fairway_clients | map(attribute='address') | list }}"
    databases: "{{ _fairway_servers | map(attribute='address') | list if _fairway_has_hooks else [] }}"
    title: "{{ _fairway_title }}"

- name: Authorize the keys of the name servers
  fairway.gslb.hook_login:
    name_servers: "{{ _fairway_clients | fairway.gslb.logins }}"
    title: "{{ _fairway_title }}"
  register: _fairway_sshd
  when: _fairway_has_hooks

- name: Let the hooks start the server
  ansible.builtin.copy:
    dest: /etc/sudoers.d/fairway-{{ _fairway_postgresql.unit | regex_replace('\W', '-') }}
    content: |
      postgres ALL=(root) NOPASSWD: /usr/bin/systemctl restart {{ _fairway_postgresql.unit }}
    mode: "0440"
    validate: /usr/sbin/visudo -cf %s
  when: _fairway_has_hooks

- name: Note the boot fence, which is installed before preflight
  ansible.builtin.set_fact:
    _fairway_boot_fences: "{{ _fairway_boot_fences | default({}) | combine({fairway_postgresql_settings: fence}) }}"
  vars:
    fence:
      datacenter: "{{ _fairway_server.datacenter }}"
      unit: "{{ _fairway_postgresql.unit }}"
  when: _fairway_has_hooks

- name: Report settings that need a restart
  ansible.builtin.fail:
    msg: >-
      PostgreSQL needs a restart: {{ _fairway_access.needs_restart | join(', and ') }}.
      Restart {{ _fairway_postgresql.unit }} when it suits you, and run the playbook again.
  when: _fairway_access.needs_restart | length > 0 and not ansible_check_mode
