---
# Sets the label raft-zmq/disposable, which the role last_backup reads. A converging run removes it (the trailing "-").
- name: Record whether a later run may delete the data without a backup
  ansible.builtin.command:
    argv: "{{ raft_release_kubectl + ['label', 'statefulsets', raft_release_selector, raft_release_mark] }}"
  register: raft_release_marked
  changed_when: false  # the release itself stays the same
  failed_when: raft_release_converge and raft_release_marked.rc != 0  # otherwise it would hide Helm's error
  vars:
    raft_release_selector: --selector=app.kubernetes.io/instance={{ raft_release_name }}
    raft_release_mark: "{{ 'raft-zmq/disposable-' if raft_release_converge else 'raft-zmq/disposable=true' }}"
