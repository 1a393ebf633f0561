---
- name: Check the logs and write the report
  ansible.builtin.import_tasks: judge.yml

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
        Read the logs     raftlab log {{ validate_report_file | dirname | quote }}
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
    validate_pod: "{{ validate_release }}{{ '' if 'raft' in validate_release else '-raft' }}-0"  # as the chart names it

- name: Record the pass  # lets a converging run skip the tests
  ansible.builtin.copy:
    content: "{{ validate_tested }}"
    dest: "{{ validate_pass_file }}"
    mode: "0644"
  when: validate_tested != ""
