"""Save the data that a run is about to delete: as a backup if its cluster works, and otherwise as a copy of the files.

selection.py decides what to save, online.py takes backups, volumes.py copies files, and conversion.py reads a copy.
release_files.py saves what else restore.yml needs to recreate a release, and restored_keys.py chooses its keys.
"""
