---
validate_ends_the_lab: true  # then a pass gets a summary and the next steps, instead of the table of all checks
