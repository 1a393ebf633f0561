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
      Found no cluster of the lab. `ansible-playbook site.yml` creates one.
      {% if lab_current and lab_current.name != 'kind-' ~ lab_platform_cluster %}
      For a release in kubectl's current context, run this. `helm list -A` shows its namespace and name.
        {{ lab_playbooks | lab_release_command(lab_current, lab_release, lab_changed_settings) }}
      {% else %}
      For a release on another cluster, add -e kube_context=…, -e lab_namespace=… and -e lab_release=….
      {% endif %}
  vars:
    lab_current: "{{ lab_kubeconfig.stdout | default('{}', true) | from_json }}"
