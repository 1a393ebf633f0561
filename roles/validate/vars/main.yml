---
validate_report_file: "{{ validate_dir | relpath }}/report.html"
