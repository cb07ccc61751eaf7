# k8sedu: `make` alone says what there is.
#
# The first call makes an environment in .venv and installs into it the versions that requirements/ names; later calls start at once, until
# these or pyproject.toml change. VERSIONS=newest installs the newest instead, for a package index that lacks one of them.
# You need Python 3.14 or newer, and a network the first time. Choose a Python with `make lab PYTHON=/path/to/python3`.

VENV := .venv
BIN := $(VENV)/bin
PYTHON ?= $(shell for python in python3 python3.15 python3.14 python; do \
	$$python -c 'import sys; sys.exit(sys.version_info < (3, 14))' >/dev/null 2>&1 && { echo $$python; break; }; done)
LAB_FLAGS ?=
PYTEST_FLAGS ?=
LOCK_FLAGS ?=
NOTEBOOK_FLAGS ?=
MUTANTS_FLAGS ?=
VERSIONS ?= locked
SEED ?= 0

PYTEST := $(BIN)/python -m pytest -n logical --dist worksteal
# Browsers and real clients wait a lot, so one more worker keeps the processors busy.
ONE_MORE = -n $$(($$(getconf _NPROCESSORS_ONLN) + 1))
TIMED = --times=build/times/$@.json
USUAL := not nightly and not bench
NO_TEST_RAN := 5
# pytest-testmon chooses these tests. A sample that changed with each commit would count as new tests.
CHOSEN := K8SEDU_SAMPLE=0 HYPOTHESIS_PROFILE=ci $(PYTEST) -q --testmon-forceselect
export TESTMON_DATAFILE := $(abspath $(VENV))/testmon.sqlite

# Only what the environment of this Makefile holds may answer to `import`, and it is compiled once, not in every process.
unexport PYTHONPATH PYTHONHOME PYTHONDONTWRITEBYTECODE

.DEFAULT_GOAL := help
.PHONY: help lab quick test-map test slow slow-list newest bench nightly mutants docs generated reference figures notebooks lesson format lock clean

help: ## This list
	@echo 'k8sedu: see how Kubernetes works, in Jupyter.'
	@echo
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-11s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

lab: $(VENV)/.lab ## Open the lessons in JupyterLab (LAB_FLAGS=--no-browser prints the address only)
	@$(BIN)/k8sedu lab $(LAB_FLAGS)

quick: $(VENV)/.quick ## ruff, and the tests that execute code which has changed since they last passed
	$(BIN)/ruff format --check --quiet
	$(BIN)/ruff check
	@test -e $(TESTMON_DATAFILE) || echo 'The first time, all fast tests run, to record which code each of them executes.'
	@$(CHOSEN) -m '$(if $(wildcard $(VENV)/.mapped),,not slow and )not needs and $(USUAL)' $(PYTEST_FLAGS); tests=$$?; \
	test $$tests = $(NO_TEST_RAN) || exit $$tests

test-map: $(VENV)/.quick ## Record the slow tests, too, so that make quick also chooses among them
	@touch $(VENV)/.mapped
	$(MAKE) quick

test: $(VENV)/.test ## ruff, mypy, and the fast tests that need no other program
	$(BIN)/ruff format --check --quiet || { echo 'make format writes these files as ruff formats them'; $(BIN)/ruff format --check; exit 1; }
	$(BIN)/ruff check
	@$(BIN)/mypy > $(VENV)/types 2>&1 & types=$$!; \
	HYPOTHESIS_PROFILE=$${HYPOTHESIS_PROFILE:-ci} $(PYTEST) $(TIMED) -rfE -m 'not slow and not needs and $(USUAL)' $(PYTEST_FLAGS); tests=$$?; \
	wait $$types; types=$$?; cat $(VENV)/types; \
	$(BIN)/python tests/support/needs.py; exit $$((tests ? tests : types))

slow: $(VENV)/.test ## The remaining tests: slow ones, and those that need a browser, a sandbox, a font or another program
	$(PYTEST) $(ONE_MORE) $(TIMED) -m '(slow or needs) and $(USUAL)' $(PYTEST_FLAGS)

slow-list: $(VENV)/.test ## Generate tests/slow.txt from the times of the last run of these two
	@PYTHONPATH=tests $(BIN)/python -m timing.slow_list

newest: ## The fast and the slow tests with the newest versions of all packages, in an environment of its own
	rm -f $(VENV)/newest/.test
	$(MAKE) test slow VENV=$(VENV)/newest VERSIONS=newest

bench: $(VENV)/.test ## The ratios of speed with their goals and regression bounds; run it alone
	$(BIN)/python -m pytest $(TIMED) -m bench -s -o testpaths=tests/bench $(PYTEST_FLAGS)

nightly: $(VENV)/.test ## Long searches, the remaining seeds and lessons, and more examples of each property (SEED=7: others)
	HYPOTHESIS_PROFILE=nightly $(PYTEST) $(ONE_MORE) $(TIMED) -m '(nightly or hypothesis) and not bench' --hypothesis-seed=$(SEED) --timeout 3600 $(PYTEST_FLAGS)

mutants: $(VENV)/.mutants ## Plant small bugs in a copy, and list those that no test notices (MUTANTS_FLAGS=--help)
	@PYTHONPATH=tests $(BIN)/python -m mutants $(MUTANTS_FLAGS)

docs: $(VENV)/.docs ## Build the manual, with its gallery and reference, into build/docs
	@$(BIN)/python -m sphinx --fail-on-warning --quiet --fresh-env --doctree-dir build/doctrees docs build/docs
	@echo 'The manual is in build/docs/index.html.'

# One step after the other, also with -j: a later step may read what an earlier one writes.
generated: $(VENV)/.test ## Generate figures, notebooks, transcripts, picture records and reference pages; then read `git diff`
	$(MAKE) figures
	$(MAKE) notebooks
	$(BIN)/python -m pytest -q tests/transcripts tests/compat/test_pictures.py --accept
	$(MAKE) reference

reference: $(VENV)/.lab ## Generate the lists of commands, faults, steps and figures in docs/
	@PYTHONPATH=docs $(BIN)/python -m generator.reference

figures: $(VENV)/.lab ## Draw figures/ again, byte for byte
	@$(BIN)/k8sedu figures

notebooks: $(VENV)/.lab ## Generate the lessons from k8sedu/course/sources/, byte for byte (NOTEBOOK_FLAGS=--no-run keeps the stills)
	@$(BIN)/python -m k8sedu.publishing.generate $(NOTEBOOK_FLAGS)

lesson: $(VENV)/.test ## Generate and check one lesson: make lesson NAME=raft_election
	@$(BIN)/python tests/lessons/check.py $(NAME)

format: $(VENV)/.test ## Format all code, and mend what ruff can mend
	$(BIN)/ruff format
	$(BIN)/ruff check --fix

lock: $(BIN)/python ## Write down which versions are installed, after a change of pyproject.toml (LOCK_FLAGS=--upgrade: newer ones)
	@$(BIN)/python requirements/lock.py $(LOCK_FLAGS)

clean: ## Remove the environment and what tools left behind; lessons and figures stay
	rm -rf $(VENV) build dist *.egg-info .pytest_cache .mypy_cache .ruff_cache .hypothesis .benchmarks
	find k8sedu tests notebooks -name __pycache__ -o -name .ipynb_checkpoints | xargs rm -rf

# A stamp says that the environment holds what is locked. Only `make lock` changes what is locked.
$(VENV)/.lab: pyproject.toml requirements/lab.txt $(BIN)/python
	$(call install,lab)

$(VENV)/.docs: pyproject.toml requirements/docs.txt $(BIN)/python
	$(call install,docs)

# The package is compiled here, or every worker of the first test run would compile it.
$(VENV)/.test: pyproject.toml requirements/test.txt $(BIN)/python
	$(call install,test)
	-@$(BIN)/python -m compileall -q -j 0 k8sedu
	@touch $(VENV)/.lab $(VENV)/.docs

$(VENV)/.mutants $(VENV)/.quick: $(VENV)/.%: requirements/%.txt $(VENV)/.test
	@$(BIN)/python requirements/install.py $*
	@touch $@

define install
@echo 'Installing k8sedu into $(VENV); the first time takes a minute or two.'
@$(BIN)/python requirements/install.py $(1) $(if $(filter newest,$(VERSIONS)),--newest)
@touch $@
endef

$(BIN)/python:
	@test -n '$(PYTHON)' || { echo 'No Python 3.14 or newer was found. Install one, or name it: make lab PYTHON=/path/to/python3' >&2; exit 1; }
	@$(PYTHON) -c 'import ensurepip, venv' 2>/dev/null || { \
		echo '$(PYTHON) cannot make environments: its venv module is missing. On Debian and Ubuntu: apt-get install python3-venv' >&2; exit 1; }
	@echo 'Making the environment $(VENV) with $(PYTHON).'
	@$(PYTHON) -m venv $(VENV)
