---
- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

# A script, because only its trap removes a partial file after Ctrl-C, and no module renames a file durably.
- name: Take a backup, check that it can be restored, and save the values and the Secret beside it
  ansible.builtin.shell:
    cmd: |
      set -e
      file={{ operations_backup | quote }}
      new=$(mktemp "$file.XXXXXX")
      trap 'rm -f "$new"' EXIT
      {{ (operations_exec + ['raftctl', '--timeout-s=60', 'backup', '-']) | map('quote') | join(' ') }} > "$new"
      {{ ansible_playbook_python | quote }} -m raft_zmq.cli.ctl backup check "$new"
      {{ ansible_playbook_python | quote }} -c 'import pathlib, sys; from raft_zmq import own_files
      own_files.move(*map(pathlib.Path, sys.argv[1:]))' "$new" "$file"
      {{ operations_release_files | map('quote') | join(' ') }} save "$file"
  register: operations_checked
  changed_when: true
  when: not ansible_check_mode

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ operations_checked.stdout | regex_replace('[.][A-Za-z0-9]{6} can be ', ' can be ') }}"
  when: not ansible_check_mode

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would back up the data to {{ operations_backup }}."
  changed_when: true
  when: ansible_check_mode
