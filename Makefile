# `make help` lists all targets. Everything runs in .venv, which is created on first use.
# macOS has GNU make 3.81, so this file uses nothing newer, such as .SHELLFLAGS.
SHELL := /bin/bash -eu -o pipefail
.DEFAULT_GOAL := help
export PATH := $(CURDIR)/.venv/bin:$(PATH)
# Ansible ignores ansible.cfg in a world-writable folder, such as a Windows folder under WSL. It also fails if LANG names
# a locale that is not installed, or if the user's settings name a plugin that .venv lacks.
export ANSIBLE_CONFIG := $(CURDIR)/ansible.cfg
export LC_ALL := $(shell locale -a 2>/dev/null | grep -iE '^(C|en_US)\.utf-?8$$' | sed -n 1p)
unexport ANSIBLE_STDOUT_CALLBACK ANSIBLE_INVENTORY ANSIBLE_CACHE_PLUGIN
# By default, Ansible writes to the home folder, which can be missing or read-only, for example in a container.
ifeq ($(shell test -w "$${HOME-}" || echo read-only),read-only)
export ANSIBLE_HOME := $(CURDIR)/.ansible
export ANSIBLE_REMOTE_TMP := /tmp/ansible-$(shell id -u)
endif
# The user's pip settings decide where packages come from, but not where and how they are installed. A value also
# overrides pip.conf.
unexport PIP_TARGET PIP_PREFIX PIP_ROOT PIP_PYTHON PIP_CONSTRAINT PIP_NO_BINARY PIP_ONLY_BINARY PIP_NO_BUILD_ISOLATION
export PIP_USER := false
export PIP_NO_DEPS := false
export PIP_REQUIRE_HASHES := false
# Container images often set this. Without byte code, each process compiles all its modules again.
export PYTHONDONTWRITEBYTECODE :=

# Options: make lab lab_nodes=5, make simulate SEEDS=1000 FIRST_SEED=7, make PYTHON=/opt/python3.12 .venv
PYTHON ?=
SEEDS ?= 200
FIRST_SEED ?=
BENCH ?=
FUZZ_SECONDS ?= 60
REGISTRY ?=
# A command that `make test-kind` runs before it needs Docker, for CI that starts Docker in the background
WAIT_FOR_DOCKER ?= true

# Each variable lab_NAME sets that setting. Ansible reads the value from the environment, so it needs no quoting.
SETTINGS := $(foreach name,$(filter lab_%,$(.VARIABLES)),-e "$(name)={{ lookup('ansible.builtin.env', '$(name)') }}")

CODE := raft_zmq raftlab client playbooks roles tools tests examples
# The unit tests that measure the coverage of the core. The others reach no more of it, and are faster without coverage.
CORE_TESTS = tests/unit/node/test_settings.py $(shell grep -lE 'raft_(group|server)' tests/unit/*/test_*.py)
OTHER_UNIT_TESTS = $(filter-out $(CORE_TESTS),$(wildcard tests/unit/*/test_*.py))
QUICK_SIMULATIONS := $(addprefix tests/simulation/,test_golden.py test_regressions.py nodes/test_simulator.py)
NEEDS_ROOT := (mount or btrfs or cgroup)
# The tests on kind often wait, so these targets run at the same time.
BESIDE_KIND := test-lab
# These tests on kind do not disturb the lab's release.
READ_THE_LAB := $(addprefix tests/infra/,test_failed_install.py test_pods.py test_images.py)
# What `make test-all` runs besides `make test`. The tests in these folders wait for no real node.
WITHOUT_NODES := tests/unit tests/simulation tests/chart
# The first folder has the longest tests. At the end, the last of them would run alone.
WITH_NODES := $(addprefix tests/,machines ansible drills infra integration)
SUBMAKE = $(MAKE) --no-print-directory
# Runs each target even if an earlier one fails, and adds those that fail to $$failed. Only Ctrl-C stops it.
EACH = trap 'exit 130' INT; for target in $(1); do \
  TIMEFORMAT="make $$target: %0lR"; time $(SUBMAKE) $$target || failed="$$failed $$target"; \
done
NAME_FAILED := [ -z "$$failed" ] || { echo "Failed:$$failed"; exit 1; }
VENV := .venv/installed
DEV := .venv/installed-dev
BIOME := .venv/biome/installed
# The last step of an installation writes this file. The programs in .venv contain its path, so a moved or copied folder
# needs a new one, and so does an interrupted installation.
UNUSABLE := $(shell [ "$$(cat .venv/installed 2>/dev/null)" = "$(CURDIR)" ] || echo unusable)

# build/kind.yaml exists as long as the lab has a cluster.
NAME_LAB := [ ! -e build/kind.yaml ] || echo 'The lab on kind still runs, with its registry. `make destroy` removes both.'

.PHONY: unusable each help lab destroy publish tools helm simulate golden fuzz bench site clean .venv dev
.PHONY: check check-python check-types check-source check-yaml check-javascript
.PHONY: quick test test-all test-rest test-processes test-simulations test-deployment test-code test-lab test-kind
.PHONY: test-kind-more test-slow test-root test-servers test-drills test-site

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z.-]+:.*## / {printf "  %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

lab: $(VENV) ## run the lab; options: lab_NAME= for any setting, V=1
	@ansible-playbook site.yml $(SETTINGS) $(if $(V),-v)

destroy: $(VENV) ## remove the lab and nothing else; artifacts/ keeps the logs
	@ansible-playbook playbooks/destroy.yml $(SETTINGS) $(if $(V),-v)

publish: $(VENV) ## push both images to REGISTRY= and package a chart for them
	@ansible-playbook playbooks/publish.yml -e lab_platform=auto -e 'lab_registry=$(REGISTRY)' $(SETTINGS)

quick: $(DEV) ## lint and run the fastest tests, within a minute
	ruff format --check $(CODE)
	ruff check $(CODE)
	lint-imports
	pytest -q -n 2 --dist worksteal $(CORE_TESTS) $(QUICK_SIMULATIONS)

# The third worker uses the time in which a test waits for a real node.
test: $(VENV) ## run the main checks and tests, within 5 minutes
	@$(SUBMAKE) --jobs 2 helm check-python
	pytest -q -n 3 --dist worksteal -m fast

test-all: ## run everything that CI runs
	@failed=; $(call EACH,test test-rest); $(NAME_FAILED)

# The long tests do not share the machine, because their timeouts count real time. The cluster on kind comes last,
# because it uses CPU time even when idle.
test-rest: $(DEV) helm ## run what test-all adds to test
	@failed=; $(call EACH,check-javascript test-processes test-simulations) </dev/null; \
	$(SUBMAKE) test-deployment BESIDE_KIND="test-site check-yaml" || failed="$$failed test-deployment"; \
	$(NAME_FAILED)

test-processes: $(DEV)
	pytest -q -n 4 --dist worksteal --durations 20 -m "not fast and not kind" $(WITH_NODES)

test-simulations: $(DEV)
	pytest -q -n 2 --dist worksteal --durations 20 -m "not fast and not kind" $(WITHOUT_NODES)

# The background job gets its own process group, because Ctrl-C does not reach it. Its output appears at the end.
test-deployment: $(DEV) ## run test-kind and test-lab at the same time
	@log=$$(mktemp); failed=; \
	set -m; nice -n 5 $(SUBMAKE) each TARGETS="$(BESIDE_KIND)" </dev/null >"$$log" 2>&1 & beside=$$!; set +m; \
	trap "kill -- -$$beside 2>/dev/null || true; rm '$$log'" EXIT; \
	$(call EACH,test-kind); \
	echo "Waiting for $(BESIDE_KIND)."; wait $$beside || failed="$$failed $(BESIDE_KIND)"; \
	trap - EXIT; cat "$$log"; rm "$$log"; \
	$(NAME_LAB); $(NAME_FAILED)

each:
	@failed=; $(call EACH,$(TARGETS)); $(NAME_FAILED)

# Node.js makes the shared input and output non-blocking, which Ansible rejects, so the two must not run together.
check: $(DEV) ## lint Python, JavaScript and Ansible; check types and imports
	@$(SUBMAKE) --jobs 2 check-python check-yaml
	@$(SUBMAKE) check-javascript </dev/null

check-python: check-types check-source

check-types: $(DEV)
	mypy

# Collecting also covers the tests that `make test` leaves out, and compiles them once instead of in each worker. The
# plugin checks that each test belongs to a target.
check-source: $(DEV)
	ruff format --check $(CODE)
	ruff check $(CODE)
	lint-imports | sed '/ KEPT$$/d; /^$$/d'
	pytest --collect-only -qq -p tests.targets tests | sed '/^tests.*: [0-9]*$$/d'

check-yaml:
	yamllint .
	ansible-lint -q

# Node.js is optional, except in CI.
ifeq ($(shell command -v npm)$(filter true,$(CI)),)
check-javascript:
	@echo 'check-javascript: skipped, because npm is not on PATH. Install Node.js.'
else
check-javascript: $(BIOME)
	.venv/biome/node_modules/.bin/biome lint --error-on-warnings
endif

test-code: $(DEV) ## run the unit, simulation and integration tests
	coverage erase
	coverage run -m pytest -n 2 --dist worksteal $(CORE_TESTS)
	coverage combine --quiet
	coverage report
	pytest -n 6 --dist worksteal -m "not slow" tests/integration $(OTHER_UNIT_TESTS) tests/simulation

test-lab: $(DEV) helm ## test the chart, the playbooks and other machines
	pytest -n 3 --dist worksteal -m "not kind and not slow" tests/machines tests/chart tests/ansible tests/infra

test-kind: $(DEV) ## run the lab on kind and test it, if Docker is running
	@$(WAIT_FOR_DOCKER)
	@if docker version >/dev/null 2>&1; then \
	  LAB_PLATFORM=kind ansible-playbook site.yml && \
	  pytest -m "kind and not slow" -n 3 --dist worksteal $(READ_THE_LAB) && \
	  pytest -m "kind and not slow" tests/infra/test_experiments.py && passed=yes || passed=; \
	  $(NAME_LAB); [ "$$passed" ]; \
	else \
	  echo 'test-kind: skipped, because `docker version` failed:'; docker version 2>&1 >/dev/null || true; \
	fi

test-slow: $(DEV) helm ## run the tests that are marked slow
	pytest -n 3 --dist worksteal -m "slow and not kind and not $(NEEDS_ROOT)" --ignore tests/drills --ignore tests/servers

test-kind-more: $(DEV) ## run the slow tests in the running lab on kind (hours)
	pytest -m kind tests/infra tests/ansible tests/drills tests/servers tests/machines

test-servers: $(DEV) ## run all experiments with other servers (30 minutes)
	pytest -m "not kind" tests/servers

test-drills: $(DEV) ## solve each drill as its documentation says (2 minutes)
	pytest -m "not kind" -n 2 --dist worksteal tests/drills

test-root: $(DEV) ## run the tests that need root, with sudo
	$(if $(filter 0,$(shell id -u)),,sudo) env "PATH=$$PATH" "CI=$${CI-}" pytest -p no:cacheprovider -m "$(NEEDS_ROOT) and not kind"

test-site: $(DEV) ## build the web page and test it in a browser
	pytest tests/site

tools: $(VENV) ## find kind, helm and kubectl, or install them into .venv/bin
	@ansible-playbook playbooks/preflight.yml -e lab_platform=local -e lab_tools_needed=true

# In .venv, the playbook does not replace the log of a running lab.
helm: $(VENV) ## find helm, or install it without compiling
	@cd .venv && ansible-playbook ../tools/helm.yml </dev/null

simulate: $(VENV) ## simulate random faults with SEEDS= seeds from FIRST_SEED=
	raftlab simulate --seeds $(SEEDS) $(if $(FIRST_SEED),--first-seed $(FIRST_SEED))

golden: $(DEV) ## update the expected outputs and the reference pages
	python -m tests.simulation.golden --write
	python -m tests.outputs --write
	python -m tools.reference

fuzz: $(DEV) ## fuzz each reader of untrusted bytes for FUZZ_SECONDS=
	python -m tests.fuzz --seconds $(FUZZ_SECONDS)

bench: $(DEV) ## run the benchmarks; BENCH="--only failover" selects one
	@python -m tests.performance $(BENCH)

site: $(VENV) ## write the lab as a static web page to build/site
	@raftlab site --build-only build/site

clean: ## delete all generated files; first run `make destroy`
	rm -rf build artifacts .venv .ansible .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache
	rm -rf *.egg-info
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

.venv: $(VENV) ## install the lab and its commands

dev: $(DEV) ## also install the test tools and linters

$(VENV): requirements.txt pyproject.toml chart/Chart.yaml $(UNUSABLE)
	@/bin/bash tools/install.sh $(if $(UNUSABLE),create $(PYTHON),update)
	@echo "$(CURDIR)" > $@

$(DEV): requirements-dev.txt $(VENV)
	@/bin/bash tools/install.sh dev
	@touch $@

$(BIOME): tools/biome/package.json tools/biome/package-lock.json
	@mkdir -p $(@D)
	@cp $^ $(@D)
	cd $(@D) && npm ci --ignore-scripts --no-audit --no-fund
	@touch $@
