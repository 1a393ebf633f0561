---
validate_report_file: "{{ validate_dir | relpath(validate_source_dir) }}/report.html"
