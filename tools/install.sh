#!/bin/bash
# Installs into .venv. The Makefile runs this script in the project's directory, and resets the user's pip settings.
#
#   install.sh create [PYTHON]   replace .venv, and install the lab
#   install.sh update            install the lab into the existing .venv
#   install.sh dev               add the test tools and linters
#
# macOS has bash 3.2, so this file uses nothing newer.
set -eu -o pipefail

PIP_OPTIONS=(--disable-pip-version-check --no-compile)
TESTED_PYTHONS=(python3.15 python3.14 python3.13 python3.12 python3.11)
OPTIONAL_PINS='^psycopg' # psycopg-binary has no source distribution, so it fails wherever it has no wheel
CLEAR_LINE=$'\r\033[K'

is_recent() { # PYTHON
  "$1" -c 'import sys; sys.exit(sys.version_info < (3, 11))' >/dev/null 2>&1
}

is_tested() { # PYTHON
  "$1" -c 'import sys; sys.exit("python%d.%d" % sys.version_info[:2] not in sys.argv)' "${TESTED_PYTHONS[@]}" \
    >/dev/null 2>&1
}

# Prints the user's choice, else a tested Python, else a newer one, for which the pinned packages may have no wheels.
find_python() { # CHOSEN
  if is_recent "$1"; then
    echo "$1"
    return
  fi

  local python
  for python in python3 "${TESTED_PYTHONS[@]}"; do
    if is_tested "$python"; then
      echo "$python"
      return
    fi
  done

  if is_recent python3; then
    echo "The lab is not tested with $(python3 --version), so pip may need a compiler." >&2
    echo "If the installation fails, install ${TESTED_PYTHONS[0]}, and try again." >&2
    echo python3
    return
  fi

  echo "make: expected Python 3.11 or newer, found $(python3 --version 2>&1 || true)." \
    "Install one, or select it: make PYTHON=/path/to/python3" >&2
  return 2
}

# venv spends 10 s on compiling pip and setuptools. This is faster, but needs a Python with a recent pip.
create_venv_quickly() { # PYTHON
  "$1" -m venv --clear --without-pip .venv &&
    "$1" -m pip --python .venv/bin/python install "${PIP_OPTIONS[@]}" --retries=0 pip
}

create_venv() { # PYTHON
  if ! create_venv_quickly "$1" </dev/null >/dev/null 2>&1; then
    "$1" -m venv --clear .venv
  fi
}

count_words() {
  echo $#
}

# Reads pip's output. Prints one updating line on a terminal, otherwise one line per phase. Not awk, because Debian's
# awk buffers its input.
show_progress() {
  local first second packages phase detail
  local last_phase=

  while read -r first second _ packages; do
    case "$first $second" in
      Collecting*)
        phase=Downloading
        detail=$second
        ;;
      "Installing collected")
        phase=Unpacking
        detail="$(count_words $packages) packages"
        ;;
      *) continue ;;
    esac

    if [ -t 1 ]; then
      printf '%s' "$CLEAR_LINE  $phase $detail"
    elif [ "$phase" != "$last_phase" ]; then
      echo "  $phase"
    fi
    last_phase=$phase
  done

  if [ -t 1 ]; then
    printf '%s' "$CLEAR_LINE"
  fi
}

pip_install() {
  PYTHONUNBUFFERED=1 .venv/bin/python -m pip install "${PIP_OPTIONS[@]}" "$@"
}

install_optional_pins() {
  grep "$OPTIONAL_PINS" requirements.txt >.venv/optional.txt
  if ! pip_install --requirement .venv/optional.txt >.venv/optional.log 2>&1; then
    echo "  Skipped psycopg, which is only for testing PostgreSQL. See .venv/optional.log."
  fi
}

install_lab() {
  grep -v -e '^--editable' -e "$OPTIONAL_PINS" requirements.txt >.venv/requirements.txt
  pip_install --requirement .venv/requirements.txt | show_progress

  # Write byte code on a second processor meanwhile. Tests and local nodes would otherwise wait for it.
  local modules="raft_zmq.cli.node, raft_zmq.cli.ctl, ansible.cli.playbook, rich.progress"
  .venv/bin/python -c "import $modules" >/dev/null 2>&1 &
  install_optional_pins
  pip_install --quiet --no-build-isolation --editable .
  wait
}

case "${1-}" in
  create)
    python=$(find_python "${2-}")
    echo "Installing the lab into .venv."
    create_venv "$python"
    install_lab
    ;;
  update)
    echo "Installing the lab into .venv."
    install_lab
    ;;
  dev)
    echo "Installing the test tools and linters into .venv."
    pip_install --requirement requirements-dev.txt | show_progress
    ;;
  *)
    echo "install.sh: expected create, update or dev, found '${1-}'. Run \`make .venv\` or \`make dev\`." >&2
    exit 2
    ;;
esac
