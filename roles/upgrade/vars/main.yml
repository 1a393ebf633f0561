---
upgrade_timeout: --timeout=600s
upgrade_list_images: "{{ lab.kubectl + ['get', 'pods', '--selector=' ~ lab.nodes_selector, upgrade_row] }}"
upgrade_row: >-
  --output=jsonpath={range .items[*]}{.spec.containers[?(@.name=="raft")].image}
  {.status.containerStatuses[?(@.name=="raft")].imageID}{"\n"}{end}
