---
logs_values_file: "{{ logs_dir | default(logs_artifacts_dir ~ '/run') }}.values.json"
