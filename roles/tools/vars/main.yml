---
tools_selected: "{{ tools_wanted | selectattr('name', 'in', tools_only) }}"
