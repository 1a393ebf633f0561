"""Grade the submission in this folder, and write result.json for Classroom 50."""

import subprocess
import sys

subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "@PACKAGE@"], check=True)
# -P: a file of the submission must not replace a module of the grader.
subprocess.run([sys.executable, "-P", "-m", "raftlab", "grade", ".", "--platform", "classroom50"], check=True)
