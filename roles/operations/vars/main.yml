---
operations_kubectl: [kubectl, "--context={{ operations_context }}", "--namespace={{ operations_namespace }}"]
operations_helm: [helm, "--kube-context={{ operations_context }}", "--namespace={{ operations_namespace }}"]
operations_uninstall: "{{ (operations_helm + ['uninstall', operations_release]) | map('quote') | join(' ') }}"
operations_upgrade: >-  # the arguments after the release's name
  {{ [operations_chart, '--reset-then-reuse-values', '--values=-', '--wait']
     + ['--timeout=' ~ operations_ready_timeout_s ~ 's'] + tools_helm_options.stdout | split }}
operations_labels: app.kubernetes.io/instance={{ operations_release }},app.kubernetes.io/component=server
operations_restored_file: "{{ operations_backup | regex_replace('[.]volumes[.]tar[.]gz$', '.volumes.backup') }}"
operations_release_files:
  - "{{ ansible_playbook_python }}"
  - -m
  - raftlab.last_backup.release_files
  - --context={{ operations_context }}
  - --namespace={{ operations_namespace }}
  - --release={{ operations_release }}
operations_list_images: "{{ operations_kubectl + ['get', 'pods', '--selector=' ~ operations_labels, operations_row] }}"
operations_row: >-
  --output=jsonpath={range .items[*]}{.spec.containers[?(@.name=="raft")].image}
  {.status.containerStatuses[?(@.name=="raft")].imageID}{"\n"}{end}

# The StatefulSet, which `find.yml` reads. kubectl selects a pod that is ready, if there is one.
operations_set: "{{ (operations_found.stdout | from_json)['items'] | operations_only_nodes }}"
operations_name: "{{ operations_set.metadata.name }}"
operations_image: "{{ (operations_set.spec.template.spec.containers | selectattr('name', 'eq', 'raft'))[0].image }}"
operations_exec: >-
  {{ operations_kubectl + ['exec', '--stdin', 'statefulset/' ~ operations_name, '--container=raft', '--'] }}
operations_scale: >-
  {{ operations_kubectl + ['scale', 'statefulset/' ~ operations_name, '--replicas=' ~ operations_nodes] }}

# The state of the cluster, from the last `raftctl status`
operations_states: "{{ operations_status.stdout | default('[]', true) | from_json | map(attribute='status') | select }}"
operations_leader: "{{ operations_states | operations_newest_leader }}"
operations_voters: "{{ operations_leader.voters | default([]) }}"
operations_missing: "{{ operations_states | operations_unready_voters }}"
operations_healthy: "{{ operations_voters | length > 0 and operations_missing | length == 0 }}"
