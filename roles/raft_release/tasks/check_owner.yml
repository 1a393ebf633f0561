---
# The lab may use a namespace that it created (label managed-by), or that the user gave it (label used-by).
# The annotation raft-zmq/checkout, read into raft_release_user, names the checkout whose lab runs there.
- name: Read the namespace
  ansible.builtin.command:
    argv: "{{ raft_release_kubectl + ['get', 'namespace', raft_release_namespace] + raft_release_options }}"
  register: raft_release_read
  changed_when: false
  check_mode: false
  vars:
    raft_release_options: [--ignore-not-found, --output=json]

- name: Read the owner from its labels
  ansible.builtin.set_fact:
    raft_release_exists: "{{ raft_release_read.stdout != '' }}"
    raft_release_marks: "{{ {'managed-by': '', 'used-by': ''} | combine(raft_release_metadata.labels | default({})) }}"
    raft_release_user: "{{ (raft_release_metadata.annotations | default({}))['raft-zmq/checkout'] | default('') }}"
  vars:
    raft_release_metadata: "{{ (raft_release_read.stdout | from_json).metadata if raft_release_read.stdout else {} }}"

- name: Check that the lab may use the namespace
  ansible.builtin.assert:
    that: raft_release_owner in [raft_release_marks['managed-by'], raft_release_marks['used-by']]
    fail_msg: >-
      namespace {{ raft_release_namespace }}: it already exists but does not belong to the lab. Choose another
      lab_namespace. To let the lab use this one, run `kubectl --context {{ raft_release_context | quote }} label
      namespace {{ raft_release_namespace }} used-by={{ raft_release_owner }}`. The lab then deletes or replaces the
      release {{ raft_release_name }} with its volumes and keys, and nothing else.
    quiet: true
  when: raft_release_exists

- name: Check that no other checkout uses the namespace
  ansible.builtin.assert:
    that: raft_release_user in ['', raft_release_checkout]
    fail_msg: >-
      Namespace {{ raft_release_namespace }} holds the lab of {{ raft_release_user }}. Choose another namespace with `-e
      lab_namespace=NAME`. To replace that lab and delete its data, first run `kubectl --context {{ raft_release_context
      | quote }} annotate namespace {{ raft_release_namespace }} raft-zmq/checkout-`.
    quiet: true
