---
- name: Run the experiment
  ansible.builtin.shell:
    cmd: >-
      exec {{ ansible_playbook_python | quote }} -m raftlab experiment run {{ lab.experiment | quote }}
      {{ lab | experiment_options }} --link=artifacts/latest > {{ experiment_output | quote }}
    chdir: "{{ lab.root }}"
  environment:
    COLUMNS: "78"  # the output is indented
    PYTHONUNBUFFERED: "1"  # your server and its client need not flush their output
  register: experiment_run
  changed_when: true
  failed_when: false

- name: Check that the experiment passed
  ansible.builtin.assert:
    that: experiment_run.rc == 0
    fail_msg: "{{ experiment_run.stderr | trim or experiment_hint }}"
    quiet: true
  vars:
    experiment_hint: >-
      The experiment did not pass. To see the whole run, open {{ experiment_report_file }} in a browser.

- name: Show the next steps
  ansible.builtin.debug:
    msg: |-
      Next steps
        Open the report   {{ experiment_report_file }}
      {% if lab.activation_command %}
        Get the commands  {{ lab.activation_command }}
      {% endif %}
        Remove the lab    {{ lab.destroy_command }}
        Repeat one fault  raftlab experiment run leader-killed {{ lab | experiment_selection }}
  when: lab.server != ""
