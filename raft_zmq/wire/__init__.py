"""The wire format: frames, the messages in them, and the commands stored in log entries."""
