#!/bin/bash
# Installs into .venv. The Makefile runs this script in the project's directory, and resets the user's pip settings.
#
#   install.sh create [PYTHON]   replace .venv, and install the lab
#   install.sh update [PYTHON]   install the lab into the existing .venv, or replace it if its Python is too old
#   install.sh dev               add the test tools and linters
#
# macOS has bash 3.2, so this file uses nothing newer.
set -eu -o pipefail

PIP_OPTIONS=(--disable-pip-version-check --no-compile --quiet)
TESTED_PYTHONS=(python3.15 python3.14)
OPTIONAL_PINS='^psycopg' # psycopg-binary has no source distribution, so it fails wherever it has no wheel

is_recent() { # PYTHON
  "$1" -c 'import sys; sys.exit(sys.version_info < (3, 14))' >/dev/null 2>&1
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

  echo "make: expected Python 3.14 or newer, found $(python3 --version 2>&1 || true)." \
    "Install one, or select it: make PYTHON=/path/to/python3" >&2
  return 2
}

# Debian ships pip and ensurepip as separate packages, and a user without root cannot add the one that is missing.
create_venv() { # PYTHON
  "$1" -m venv --clear --without-pip .venv
  "$1" -m pip --python .venv/bin/python install "${PIP_OPTIONS[@]}" --retries=0 pip </dev/null >/dev/null 2>&1 ||
    .venv/bin/python -Im ensurepip --default-pip >/dev/null || {
    echo "make: $1 cannot install pip into .venv. On Debian or Ubuntu, install the package python3-venv." >&2
    return 2
  }
}

pip_install() {
  .venv/bin/python -m pip install "${PIP_OPTIONS[@]}" "$@"
}

install_optional_pins() {
  grep "$OPTIONAL_PINS" requirements.txt >.venv/optional.txt
  if ! pip_install --requirement .venv/optional.txt >.venv/optional.log 2>&1; then
    echo "  Skipped psycopg, which is only for testing PostgreSQL. See .venv/optional.log."
  fi
}

install_lab() {
  grep -hv -e '^--' -e "$OPTIONAL_PINS" tools/images/*.txt requirements.txt >.venv/requirements.txt
  pip_install --requirement .venv/requirements.txt

  # Write byte code on a second processor meanwhile. Tests and local nodes would otherwise wait for it.
  local modules="raft_zmq.cli.node, raft_zmq.cli.ctl, ansible.cli.playbook, rich.progress"
  .venv/bin/python -c "import $modules" >/dev/null 2>&1 &
  install_optional_pins
  pip_install --no-build-isolation --editable .
  wait
}

if [ "${1-}" = update ] && ! is_recent .venv/bin/python; then
  set -- create "${2-}"
fi

case "${1-}" in
  create)
    venv_bin="$(pwd -P)/.venv/bin:"
    PATH=${PATH//"$venv_bin"/} # Python locates itself through PATH, and would find the new, empty .venv
    python=$(find_python "${2-}")
    echo "Installing the lab into .venv. This can take a few minutes."
    create_venv "$python"
    install_lab
    ;;
  update)
    echo "Installing the lab into .venv."
    install_lab
    ;;
  dev)
    echo "Installing the test tools and linters into .venv."
    pip_install --requirement requirements-dev.txt
    ;;
  *)
    echo "install.sh: expected create, update or dev, found '${1-}'. Run \`make .venv\` or \`make dev\`." >&2
    exit 2
    ;;
esac
