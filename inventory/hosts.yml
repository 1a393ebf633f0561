---
lab:
  hosts:
    localhost:
