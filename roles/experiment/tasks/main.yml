---
- name: Run the experiment
  ansible.builtin.shell:
    cmd: >-
      mkdir -p {{ experiment_output | dirname | quote }} &&
      exec {{ (experiment_command + experiment_own + experiment_release) | map('quote') | join(' ') }}
      > {{ experiment_output | quote }}
    chdir: "{{ experiment_source_dir }}"
  environment:
    COLUMNS: "78"  # the output is indented
    PYTHONUNBUFFERED: "1"  # your server and its client need not flush their output
  register: experiment_run
  changed_when: true
  failed_when: false
  vars:
    experiment_command:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - experiment
      - run
      - "{{ experiment_name }}"
      - --on={{ 'local' if experiment_platform == 'local' else 'kubernetes' }}
      - --link=artifacts/latest
    experiment_own: >-
      {{ ['--server', experiment_server | realpath, '--registry', experiment_registry,
          '--time-limit', experiment_time_limit] if experiment_server else [] }}
    experiment_release: >-
      {{ [] if experiment_platform == 'local'
         else ['--context=' ~ experiment_context, '--namespace=' ~ experiment_namespace,
               '--release=' ~ ('' if experiment_server else experiment_release_name)] }}

- name: Check that the experiment passed
  ansible.builtin.assert:
    that: experiment_run.rc == 0
    fail_msg: "{{ experiment_run.stderr | trim or experiment_hint }}"
    quiet: true
  vars:
    experiment_hint: >-
      The experiment did not pass. To see the whole run, open artifacts/latest/report.html in a browser.

- name: Show the next steps
  ansible.builtin.debug:
    msg: |-
      Next steps
        Open the report   artifacts/latest/report.html
      {% if experiment_path_command %}
        Get the commands  {{ experiment_path_command }}
      {% endif %}
        Remove the lab    {{ experiment_destroy_command }}
        Repeat one fault  raftlab experiment run leader-killed {{ experiment_selected }}
  vars:
    experiment_selected: >-
      --server {{ experiment_server | quote }}{{ '' if experiment_platform == 'local' else ' --on kubernetes' }}{{
      ' --context ' ~ experiment_context | quote ~ ' --namespace ' ~ experiment_namespace | quote
      ~ ' --registry ' ~ experiment_registry | quote if experiment_platform == 'kubernetes' }}
  when: experiment_server != ""
