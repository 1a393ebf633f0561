---
# One line for each container on this machine. Only the platform kind lists them.
lab_platform_containers: "{{ lab_platform_listed.stdout_lines | default([]) }}"
