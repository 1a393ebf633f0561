---
- name: Copy the logs of the pods that experiments removed  # the checks need every member's log
  ansible.builtin.copy:
    remote_src: true
    src: "{{ item }}"
    dest: "{{ logs_dir }}/{{ item | basename }}"
    mode: "0644"
  loop: "{{ logs_owners | map('regex_replace', '^(.*)$', logs_removed) | map('fileglob') | flatten }}"
  loop_control:
    label: "{{ item | basename }}"
  vars:
    logs_removed: '{{ logs_removed_dir }}/\1/*.log'
    logs_owners: >-
      {{ logs_pods | map(attribute='metadata.ownerReferences', default=[]) | flatten
         | selectattr('kind', 'eq', 'StatefulSet') | map(attribute='uid') | unique }}

# Server and client logs go in the run's directory, and other pods' logs in cluster/. A pod's main container is written
# to POD.log. For a restarted container, the previous log comes first, followed by an empty line.
- name: Collect the log of each container
  ansible.builtin.shell:
    cmd: |
      {% for pod, container in logs_pods | subelements('status.containerStatuses', skip_missing=true) %}
      {% set main = pod.metadata.annotations['kubectl.kubernetes.io/default-container']
                    | default(pod.spec.containers[0].name) %}
      {% set component = pod.metadata.labels['app.kubernetes.io/component'] %}
      {% set folder = '' if component in ['server', 'client'] else 'cluster/' %}
      {% set is_history = container.name == 'history' %}
      {% set file = 'history.jsonl' if is_history else pod.metadata.name ~ '.log' if container.name == main
                    else pod.metadata.name ~ '.' ~ container.name ~ '.log' %}
      {% set read = logs_kubectl ~ ' logs ' ~ pod.metadata.name ~ ' --container=' ~ container.name
                    ~ ('' if is_history else ' --timestamps') %}
      { {{ read ~ ' --previous || true; echo;' if container.restartCount > 0 }} {{ read }}; } >> {{ folder ~ file }}
      {{- '' if container.state.waiting is defined else ' || failed=1' }}
      {% endfor %}
      exit ${failed:-0}
    chdir: "{{ logs_dir }}"
  changed_when: true

- name: Record the cluster state  # including any error messages
  ansible.builtin.shell:
    cmd: |
      {{ logs_kubectl }} describe statefulsets,pods,services,pvc,poddisruptionbudgets > describe.txt 2>&1
      {{ logs_kubectl }} get events --sort-by=.lastTimestamp > events.txt 2>&1
      {{ logs_kubectl }} get nodes --output=wide > nodes.txt 2>&1
      {{ logs_kubectl }} version --output=yaml > versions.yaml 2>&1
      {{ logs_helm }} get values --all {{ logs_release | quote }} > values.yaml 2>&1
      helm version > versions-helm.txt 2>&1
    chdir: "{{ logs_dir }}/cluster"
  changed_when: true
  failed_when: false
  vars:
    logs_helm: helm --kube-context={{ logs_context | quote }} --namespace={{ logs_namespace | quote }}
