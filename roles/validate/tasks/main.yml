---
- name: Check the logs
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab, verify, "{{ validate_dir }}"]
    chdir: "{{ validate_source_dir }}"
  environment:
    COLUMNS: "78"  # the output is indented
  register: validate_verdict
  changed_when: true
  failed_when: false

- name: Write the report
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab, report, "{{ validate_dir }}"]
    chdir: "{{ validate_source_dir }}"
  register: validate_report
  changed_when: true
  failed_when: false

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ [validate_verdict.stdout, validate_verdict.stderr, validate_report.stderr] | join('\n') | trim }}"

- name: Check that every step passed
  ansible.builtin.assert:
    that:
      - validate_verdict.rc == 0
      - validate_report.rc == 0
      - validate_failure_before == ""
    fail_msg: >-
      {{ validate_failure_before or 'The logs did not pass all checks.' }}
      To see the whole run, open {{ validate_report_file }} in a browser.
    quiet: true
  vars: &report
    validate_report_file: "{{ validate_dir | relpath(validate_source_dir) }}/report.html"

- name: Show the next steps
  ansible.builtin.debug:
    msg: |-
      {% if validate_context %}
      The lab installed the Helm release {{ validate_release }} in namespace {{ validate_namespace }}.
      {% endif %}
      Next steps
        Open the report   {{ validate_report_file }}
      {% if validate_path_command %}
        Get the commands  {{ validate_path_command }}
      {% endif %}
      {% if validate_context %}
        Select the lab    kubectl config use-context {{ validate_context }}
        Use the cluster   kubectl exec {{ validate_pod }} -n {{ validate_namespace }} -- raftctl status
        Change a setting  helm upgrade {{ validate_release }} ./chart -n {{ validate_namespace }} \
                            --reset-then-reuse-values --set raft.log_level=info
      {% if validate_platform == 'kind' %}
        Add a release     helm install demo ./chart -n demo --create-namespace
      {% else %}
        Add a release     helm install demo ./chart -n demo --create-namespace \
                            --set image.registry={{ validate_registry }}
      {% endif %}
      {% elif validate_platform == 'local' and validate_nodes_run %}
        Use the cluster   raftctl --config build/local/client.yaml status
      {% elif validate_platform == 'local' %}
        Start the nodes   raftctl local up --dir build/local
      {% endif %}
        Remove the lab    {{ validate_destroy_command }}
  vars:
    <<: *report
    validate_pod: "{{ validate_release }}{{ '' if 'raft' in validate_release else '-raft' }}-0"  # as the chart names it

- name: Record the pass  # lets a converging run skip the tests
  ansible.builtin.copy:
    content: "{{ validate_tested }}"
    dest: "{{ validate_pass_file }}"
    mode: "0644"
  when: validate_tested != ""
