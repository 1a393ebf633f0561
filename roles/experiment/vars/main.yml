---
experiment_output: build/output.log  # the `lab` callback plugin streams each line
