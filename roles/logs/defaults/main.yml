---
logs_runs_client: false  # whether a client runs first, and only its period is judged
