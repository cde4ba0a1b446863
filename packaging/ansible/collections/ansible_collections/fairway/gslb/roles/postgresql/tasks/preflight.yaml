---
- name: Report that preflight is skipped
  ansible.builtin.debug:
    msg: "Automatic failover is not verified, because this run leaves out {{ _fairway_left_out | join(', ') }}."
  run_once: true # noqa: run-once[task]
  when: _fairway_left_out | length > 0

- name: Let a replaced primary fence itself when it boots
  ansible.builtin.include_tasks: boot_fence.yaml
  loop: "{{ _fairway_boot_fences | default({}) | dict2items }}"
  loop_control:
    loop_var: _fairway_boot_fence
  when: _fairway_left_out | length == 0 and not ansible_check_mode

- name: Verify the failover
  when: inventory_hostname in fairway_name_servers and _fairway_left_out | length == 0 and not ansible_check_mode
  block:
    - name: Run preflight
      fairway.gslb.preflight:
        step: hooks
        timeout: "{{ fairway_hook_timeout }}"

    - name: Wait until automatic failover is ready
      fairway.gslb.preflight:
        step: readiness
        timeout: "{{ fairway_timeout }}"
      register: _fairway_readiness

    - name: Report the readiness
      ansible.builtin.debug:
        msg: "Automatic failover is ready for: {{ _fairway_readiness.ready | join(', ') or 'no service' }}"
      when: _fairway_readiness.ready | length > 0 or _fairway_readiness.approval_required | length == 0

    - name: Report the services that need approval
      ansible.builtin.debug:
        msg: "Failover needs approval, as configured, for: {{ _fairway_readiness.approval_required | join(', ') }}"
      when: _fairway_readiness.approval_required | length > 0
