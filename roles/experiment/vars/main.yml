---
experiment_output: build/output.log  # the callback plugin `lab` shows each line at once
