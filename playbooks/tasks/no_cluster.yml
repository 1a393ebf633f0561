---
- name: Read kubectl's current context  # only from the kubeconfig, because the user has not named that cluster
  ansible.builtin.command:
    argv: [kubectl, config, view, --minify, "--output=jsonpath={.contexts[0]}"]
  register: lab_kubeconfig
  changed_when: false
  failed_when: false

- name: Say that the lab has no cluster
  ansible.builtin.fail:
    msg: |-
      Found no cluster of the lab. `ansible-playbook {{ (lab_root ~ '/site.yml') | relpath | quote }}` creates one.
      {% if lab_has_local_nodes %}
      To act on its local nodes, add -e lab_platform=local.
      {% endif %}
      {% if lab_current and lab_current.name != 'kind-' ~ lab_platform_cluster %}
      For a release in kubectl's current context, run this. `helm list -A` shows its namespace and name.
        {{ lab_selection | lab_corrected_command(lab_settings) }}
      {% else %}
      For a release on another cluster, add -e kube_context=…, -e lab_namespace=… and -e lab_release=….
      {% endif %}
  vars:
    lab_current: "{{ lab_kubeconfig.stdout | default('{}', true) | from_json }}"
    lab_selection:
      kube_context: "{{ lab_current.name }}"
      lab_namespace: >-
        {{ lab_namespace if 'lab_namespace' in lab_given_settings or 'lab_namespace' in lab_changed_settings
           else lab_current.context.namespace | default('default', true) }}
      lab_release: "{{ lab_release }}"
