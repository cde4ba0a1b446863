---
# A name server generates the script from its settings, so this follows the role name_server. Fairway 0.6.0 lacks the generator.
- name: Generate the boot fence
  ansible.builtin.command:
    argv: [/usr/libexec/fairway/postgresql/boot-fence.sh, "{{ _fairway_boot_fence.value.datacenter }}"]
    removes: /usr/libexec/fairway/postgresql/boot-fence.sh
  environment:
    FAIRWAY_POSTGRESQL: /etc/fairway/{{ _fairway_boot_fence.key }}
  delegate_to: "{{ fairway_name_servers | sort | first }}"
  register: _fairway_script
  changed_when: false

- name: Install the boot fence
  ansible.builtin.shell:
    cmd: script=$(mktemp) && trap 'rm "$script"' EXIT && cat >"$script" && bash "$script" --install {{ _fairway_boot_fence.value.unit | quote }}
    stdin: "{{ _fairway_script.stdout }}"
  register: _fairway_installed
  changed_when: "'Wrote' in _fairway_installed.stdout"
  when: _fairway_script.stdout.startswith('#!')
