---
- name: Provide the Secret
  ansible.builtin.command:
    argv: >-
      {{ [ansible_playbook_python, '-m', 'raftlab.clusters.backups.release_files'] + restore_arguments | flatten }}
  vars:
    restore_arguments:
      - "{{ lab.release_options }}"
      - put-back
      - "{{ lab.volumes_copy or lab.backup }}"
      - --keys={{ lab.restore.key_choice }}
      - --existing-secret={{ lab.restore.changed_values.auth.existingSecret | default('', true) }}
  register: restore_put_back
  changed_when: "'Wrote ' in restore_put_back.stdout"

- name: Check that the keys are chosen
  ansible.builtin.fail:
    msg: |-
      Nothing in namespace {{ lab.namespace }} tells which keys were revoked or retired since this backup. {{
        'Nothing was changed.' }}
      To restore with new keys, which every client then needs, run:
        {{ lab.restore.command }} -e restore_keys=new
      To restore with the saved keys, including any that have leaked since, run:
        {{ lab.restore.command }} -e restore_keys=saved
  when: restore_put_back.stdout == "{}"

- name: Install the release
  vars:
    restore_saved: "{{ restore_put_back.stdout | from_json }}"
    restore_saved_values: >-
      {{ restore_saved.values_file and lookup('ansible.builtin.file', restore_saved.values_file) | from_yaml or {} }}
  block:
    - name: Install nodes that wait for a backup
      ansible.builtin.command:
        argv: "{{ lab.helm + ['install', lab.release, lab.chart_dir, '--create-namespace', '--values=-'] }}"
        stdin: "{{ lab.restore | restore_values(restore_saved_values) | to_json }}"
      changed_when: true

    - name: Say where the values, keys and images come from
      ansible.builtin.debug:
        msg: "{{ [restore_saved.message, lab.restore | restore_advice(restore_saved_values)] | join(' ') | trim }}"
      vars:
        lab_show_at_once: true
