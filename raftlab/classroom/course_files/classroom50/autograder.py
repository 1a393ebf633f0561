"""Grade the submission in this folder, and write result.json for Classroom 50."""

import subprocess
import sys
import tempfile

# begin: from raft-course.yaml
COURSE = b"""@COURSE@"""
# end: from raft-course.yaml

subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "@PACKAGE@"], check=True)
with tempfile.NamedTemporaryFile(buffering=0) as course:
    course.write(COURSE)
    # -P keeps submitted files from shadowing the grader's modules.
    grade = [sys.executable, "-P", "-m", "raftlab", "grade", "."]
    subprocess.run([*grade, "--platform", "classroom50", "--course", course.name], check=True)
