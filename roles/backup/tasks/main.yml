---
# A script, because only its trap removes a partial file after Ctrl-C, and no module renames a file durably.
- name: Take a backup, check that it can be restored, and save the values and the Secret beside it
  ansible.builtin.shell:
    cmd: |
      set -e
      python={{ ansible_playbook_python | quote }}
      file={{ lab.backup | quote }}
      new=$(mktemp "$file.XXXXXX")
      trap 'rm -f "$new"' EXIT
      {{ lab.statefulset.raftctl | map('quote') | join(' ') }} --timeout-s=60 backup - > "$new"
      "$python" -m raft_zmq.cli.ctl backup check "$new"
      "$python" -c 'import pathlib, sys; from raft_zmq import own_files
      own_files.move(*map(pathlib.Path, sys.argv[1:]))' "$new" "$file"
      "$python" -m raftlab.clusters.backups.release_files \
        {{ lab.release_options | map('quote') | join(' ') }} save "$file"
  register: backup_checked
  changed_when: true

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ backup_checked.stdout_lines | map('regex_replace', '[.][A-Za-z0-9]{6} can be ', ' can be ') }}"
