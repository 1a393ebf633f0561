---
validate_report_file: "{{ validate_dir | relpath(validate_source_dir) }}/report.html"
validate_unreadable_rc: 2  # of `raftlab verify`
