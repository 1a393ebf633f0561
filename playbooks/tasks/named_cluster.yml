---
# If a run names a cluster, the playbook acts on that cluster, or changes nothing and prints the command that would.
- name: Reject an empty context  # kubectl would use its current one
  ansible.builtin.fail:
    msg: "kube_context: expected a name from `kubectl config get-contexts`, found none. Omit it to select the lab."
  when: lab_target_inputs | lab_has_empty_context

- name: Find the lab, because the name may be that of its kind cluster
  ansible.builtin.import_tasks: platform.yml
  when: lab_named_contexts | length > 0 and lab_platform_asked != "kubernetes"

- name: Reject a name that the playbook would ignore
  ansible.builtin.fail:
    msg: |-
      {{ lab_setting }} names the cluster {{ lab_context }}, but the target of the step `{{ lab_step }}` would be {{
        lab_description }}{{ ', which are not from that cluster' if lab_step == 'validate' }}. It has changed nothing.
      To accept that target, omit or unset {{ lab_setting }}.
      {% if lab_step == 'validate' %}
      To collect and check the logs of {{ lab_context }}, run:
        {{ lab_context | lab_collect_command(lab_changed_settings) }}
      {% elif lab_step in ['cluster', 'drill'] and lab_later_steps | length == 1 %}
      This step works only on the lab's own cluster.
      {% elif lab_setting not in lab_given_settings %}
      To act on {{ lab_context }}, give the import these vars: {{ lab_selection | to_json }}
      {% elif 'kube_context' in lab_selection %}
      To act on {{ lab_context }}, run:
        {{ lab_selection | lab_corrected_command(lab_settings) }}
      {% else %}
      To let the lab deploy, inject faults and delete data on {{ lab_context }}, {{
        'run' if lab_registry else 'set REGISTRY to a registry that it can pull from, and run' }}:
        {{ lab_selection | lab_corrected_command(lab_settings) }}{{
          ' -e lab_registry="$REGISTRY"' if not lab_registry }}
      {% endif %}
  when:
    - lab_named_contexts | length > 0
    - not (lab_step == "validate" and ansible_check_mode)  # no logs were collected
    - lab_step != "validate" or lab_evidence is exists  # the logs of an experiment do not name their cluster
    - lab_ignored | length > 0
  vars:
    lab_evidence: "{{ validate_dir }}/evidence.json"
    lab_ignored: "{{ lab_target_inputs | lab_refusals(lab_target[0]) }}"
    lab_setting: "{{ lab_ignored[0].setting }}"
    lab_context: "{{ lab_ignored[0].context }}"
    lab_selection: "{{ lab_ignored[0].selection }}"
