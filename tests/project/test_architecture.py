"""Apply the rules of the code to the package, and each rule to a planted violation, so that no rule
is without effect.

The rules themselves are in tests/support/; docs/architecture.md gives the reason for each.
"""

import ast
import importlib
import inspect
import re
import subprocess
import sys
import tomllib
from collections.abc import Callable
from functools import reduce
from pathlib import Path

import pytest
from support import code_style, folder_order, import_cycles, layers, portability, purity, wording
from support.script_reading import script_parsing
from support.source import SYSTEMS, Module, planted, read_package, walk

from k8sedu import K8sEduError

ROOT = Path(__file__).parents[2]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
TESTS = {
    str(path.relative_to(ROOT)): path.read_text(encoding="utf-8")
    for path in sorted((ROOT / "tests").rglob("*.py"))
}
NUMPY_SYSTEMS = {"k8sedu.borg", "k8sedu.kube"}
STORIES = {
    "tests/cli/test_main.py": "the function in the package's own file",
    "tests/homework/test_cheats.py": "cheats that need the whole grader",
    "tests/homework/test_moodle.py": "a class in Moodle, from its worksheet to its feedback",
    "tests/homework/test_nbgrader.py": "whole courses beside nbgrader",
    "tests/raft/test_figures.py": (
        "the figures of the Raft paper, each of which needs the whole node"
    ),
    "tests/raft/test_scenarios.py": "what a group must do in known hard situations",
    "tests/raft/test_scenarios_membership.py": "the same while members come and go",
    "tests/raft/test_scenarios_restart.py": "the same across crashes and restarts",
    "tests/raft/sim/test_simulate.py": "the function in the package's own file",
    "tests/raft/sim/test_fork.py": "the function in the package's own file",
    "tests/raft/sim/test_faults.py": "each fault that a run can have",
    "tests/raft/sim/test_wrong_input.py": "every wrong input of a run, one sentence each",
    "tests/etcd/sim/test_simulate.py": "the function in the package's own file",
    "tests/kube/scheduler/sim/test_preemption.py": "which Pods are evicted in a run, and when",
}
"""Tests of a system that do not belong to a single file, each with its subject."""
OF_NO_SYSTEM = (
    "machines",
    *("bench", "browser", "compat", "documentation", "lessons", "mutants", "package", "pictures"),
    *("project", "sentences", "transcripts", "homework/sandbox", "homework/shipped"),
)
"""Folders of tests that check the product, a sandbox or an assignment as a whole."""

Law = Callable[[dict[str, Module]], list[str]]


@pytest.fixture(scope="module")
def package() -> dict[str, Module]:
    """Parse the package. Its syntax trees are large, so no other test keeps them in memory."""
    return read_package(ROOT / "k8sedu")


def import_names(requirements: list[str]) -> set[str]:
    """Return the import names of these requirements."""
    called = {
        "python-pptx": "pptx",
        "pillow": "PIL",
        "pyjwt": "jwt",
        "pyyaml": "yaml",
        "grpcio": "grpc",
        "cel-python": "celpy",
        "ipython": "IPython",
        "fonttools": "fontTools",
    }
    lines = [
        reduce(lambda line, name: line.replace(name, called[name]), called, line)
        for line in requirements
    ]
    return {re.split(r"[<>=!~ ;\[]", line)[0].replace("-", "_") for line in lines}


CORE_PACKAGES = import_names(PROJECT["dependencies"])
DECLARED = CORE_PACKAGES.union(
    {"re2"},  # cel-python requires google-re2
    *(import_names(lines) for lines in PROJECT["optional-dependencies"].values()),
)


def foreign_imports(modules: dict[str, Module]) -> list[str]:
    """Return violations of the rule for third-party packages, with the requirements of this
    project.
    """
    return layers.foreign_imports(modules, declared=DECLARED)


LAWS: dict[str, Law] = {
    "imports go down": layers.crossing_imports,
    "folders of kube are in order": folder_order.upward_imports,
    "folders of other packages are in order": folder_order.upward_imports_in_packages,
    "the grader knows no system": folder_order.systems_in_the_grader,
    "third-party packages stay on their layer": foreign_imports,
    "views parse no script": script_parsing,
    "no import cycle": layers.import_cycles,
    "cores and simulations import no world": purity.worldly_imports,
    "cores and simulations call no world": purity.worldly_calls,
    "chance is handed in": purity.own_chance,
    "no answer depends on the environment": purity.environment_reads,
    "the order of a set decides nothing": purity.set_order,
    "systems differ in one place": portability.system_differences,
    "text files name their encoding": portability.default_encodings,
    "functions are short": code_style.long_functions,
    "names say what is inside": code_style.empty_names,
    "modules and public names are documented": code_style.undocumented,
    "messages use the words of the manual": wording.replaced_words,
    "Chinese texts use the words of the lessons": wording.replaced_chinese_words,
    "nouns agree with their counts": wording.fixed_plurals,
}


@pytest.mark.parametrize("law", LAWS.values(), ids=LAWS)
def test_the_package_keeps_the_law(law: Law, package: dict[str, Module]) -> None:
    """No file of the package violates this rule."""
    broken = law(package)
    assert not broken, "\n" + "\n".join(broken)


LONG = "def f():\n" + "    x = 1\n" * code_style.FUNCTION_LINES
VIOLATIONS: list[tuple[Law, dict[str, str]]] = [
    (script_parsing, {"raft__views": "from k8sedu.sim.faults import read_faults"}),
    (script_parsing, {"stage__chart": 'lines = run.parameters.get("faults", ())'}),
    (layers.crossing_imports, {"raft__views": "from k8sedu.raft import sim", "raft__sim": ""}),
    (
        layers.crossing_imports,
        {
            "raft__views__scene": "def f():\n    from k8sedu.raft.sim.world import run",
            "raft__sim__world": "",
        },
    ),
    (
        layers.crossing_imports,
        {"raft__sim": "import k8sedu.stage.scenes.scene", "stage__scene": ""},
    ),
    (
        layers.crossing_imports,
        {"raft__algorithm__node": "from k8sedu.sim.agenda import Agenda", "sim__agenda": ""},
    ),
    (
        layers.crossing_imports,
        {
            "raft__algorithm__node": "from k8sedu.etcd.store.mvcc import Store",
            "etcd__store__mvcc": "",
        },
    ),
    (
        layers.crossing_imports,
        {
            "stage__scene": "from k8sedu.raft.algorithm.node import Node",
            "raft__algorithm__node": "",
        },
    ),
    (layers.crossing_imports, {"raft__algorithm__node": "from k8sedu.raft.gone import Node"}),
    (layers.crossing_imports, {"raft__algorithm__node": "import k8sedu", "": ""}),
    (
        layers.crossing_imports,
        {"etcd__lab": "from k8sedu.raft.sim import simulate", "raft__sim": ""},
    ),
    (
        layers.crossing_imports,
        {"etcd__lab__store": "from k8sedu.raft.lab import lab", "raft__lab": ""},
    ),
    (
        layers.crossing_imports,
        {"etcd__sim": "from k8sedu.etcd.lab import store", "etcd__lab__store": "", "etcd__lab": ""},
    ),
    (
        layers.crossing_imports,
        {"raft__sim": "from k8sedu.course.syllabus import LESSONS", "course__syllabus": ""},
    ),
    (
        folder_order.upward_imports,
        {"kube__api__names": "from k8sedu.kube.rest import paths", "kube__rest__paths": ""},
    ),
    (
        folder_order.upward_imports,
        {
            "kube__kubelet__node": "def f():\n    from k8sedu.kube.sim import run",
            "kube__sim__run": "",
        },
    ),
    (
        folder_order.upward_imports_in_packages,
        {"course__source": "from k8sedu.web import pages", "web__pages": ""},
    ),
    (
        folder_order.upward_imports_in_packages,
        {
            "kube__images__shell__tools": "from k8sedu.kube.images.image_servers import netexec",
            "kube__images__image_servers__netexec": "",
        },
    ),
    (
        folder_order.systems_in_the_grader,
        {"homework__marking__late": "import k8sedu.raft", "raft__": ""},
    ),
    (foreign_imports, {"raft__algorithm__node": "import simpy"}),
    (foreign_imports, {"raft__algorithm__node": "import numpy"}),
    (foreign_imports, {"raft__sim": "def f():\n    import matplotlib.pyplot"}),
    (foreign_imports, {"raft__views": "import simpy"}),
    (foreign_imports, {"raft__lab": "import pandas"}),
    (foreign_imports, {"trace": "import numpy"}),
    (foreign_imports, {"kube__api__objects": "def f():\n    import yaml"}),
    (foreign_imports, {"slides__deck": "import otter"}),
    (
        layers.import_cycles,
        {"raft__a": "import k8sedu.raft.b", "raft__b": "def f():\n    from k8sedu.raft.a import g"},
    ),
    (purity.worldly_imports, {"raft__algorithm__node": "import time"}),
    (purity.worldly_imports, {"raft__sim": "from datetime import datetime"}),
    (purity.worldly_imports, {"raft__algorithm__log": "def f():\n    from pathlib import Path"}),
    (purity.worldly_imports, {"language": "import time"}),
    (purity.worldly_calls, {"raft__algorithm__node": "def f(p):\n    return open(p)"}),
    (purity.worldly_calls, {"raft__sim": "def f(p):\n    return hash(p)"}),
    (purity.own_chance, {"raft__algorithm__node": "import random\nx = random.randint(1, 2)"}),
    (purity.own_chance, {"stage__scene": "from random import choice"}),
    (purity.own_chance, {"raft__sim": "from random import Random\nrng = Random()"}),
    (purity.own_chance, {"borg__scheduling__scoring": "import numpy as np\nx = np.random.rand(3)"}),
    (purity.environment_reads, {"raft__sim": "import os\nx = os.environ"}),
    (purity.set_order, {"raft__algorithm__node": "for name in {'n1', 'n2'}:\n    pass"}),
    (
        purity.set_order,
        {"raft__algorithm__node": "def f(names: set[str]):\n    return [name for name in names]"},
    ),
    (purity.set_order, {"raft__algorithm__node": "def f(names):\n    return tuple(set(names))"}),
    (
        purity.set_order,
        {"raft__algorithm__node": "def f(a, b):\n    return ','.join(set(a) | {b})"},
    ),
    (
        purity.set_order,
        {"raft__algorithm__node": "def f(names: frozenset[str]):\n    return [*names]"},
    ),
    (portability.system_differences, {"cli__vote": "import os\nos.fchmod(3, 0o600)"}),
    (portability.system_differences, {"cli__vote": "def f():\n    import fcntl"}),
    (portability.system_differences, {"cli__vote": "from signal import SIGKILL"}),
    (portability.default_encodings, {"cli__vote": "path.read_text()"}),
    (portability.default_encodings, {"cli__vote": "path.open('w')"}),
    (portability.default_encodings, {"cli__vote": "subprocess.run(call, text=True)"}),
    (wording.replaced_words, {"stage__player": "f'step {step} is not in the film.'.strip()"}),
    (wording.replaced_words, {"cli__page": "@command\ndef page():\n    'Open a laboratory.'"}),
    (wording.replaced_chinese_words, {"etcd__views": "text = f'版本号 {revision}'"}),
    (wording.replaced_chinese_words, {"borg__views": "text = f'成为主控（term {term}）'"}),
    (wording.fixed_plurals, {"stage__player": "text = f'{len(frames)} steps'"}),
    (wording.fixed_plurals, {"cli__slides": "echo(f'{count} notebooks')"}),
    (code_style.long_functions, {"raft__algorithm__node": LONG}),
    (code_style.empty_names, {"raft__utils": "", "raft__": ""}),
    (code_style.undocumented, {"raft__algorithm__node": "x = 1"}),
    (
        code_style.undocumented,
        {
            "raft__algorithm__node": (
                "'''A node.'''\nclass Node:\n    '''One.'''\n    def step(self):\n        pass"
            )
        },
    ),
]


@pytest.mark.parametrize(
    ("law", "sources"),
    VIOLATIONS,
    ids=lambda value: value.__name__ if callable(value) else "-".join(value),
)
def test_the_law_catches_a_violation(law: Law, sources: dict[str, str]) -> None:
    """The rule reports planted code that violates it; without this test, the rule might never
    report anything.
    """
    broken = law(planted(**sources))
    assert len(broken) >= 1
    first = "k8sedu." + next(iter(sources)).replace("__", ".")
    assert any(first in sentence for sentence in broken)


HARMLESS = {
    "raft__": (
        "'''Raft.'''\nfrom typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    from k8sedu.raft.sim"
        " import simulate"
    ),
    "raft__sim": (
        "'''Sim.'''\nimport simpy\nfrom random import Random\nfrom k8sedu.raft.algorithm.node import"
        " Node\nrng = Random(7)"
    ),
    "raft__algorithm__node": (
        "'''A node.'''\ndef f(names: set[str]):\n    '''Sorted.'''\n    return sorted(name for name"
        " in names), {*names}, {1, 2}"
    ),
    "kube__api__yaml__form": (
        "'''YAML.'''\ndef f():\n    '''Read.'''\n    import yaml\n    return yaml"
    ),
    "borg__scheduling__scoring": "'''Columns.'''\nimport numpy as np\nfrom k8sedu.raft.algorithm.node import f",
}


@pytest.mark.parametrize("law", LAWS.values(), ids=LAWS)
def test_the_law_lets_good_code_pass(law: Law) -> None:
    """The rule reports nothing for correct code."""
    assert law(planted(**HARMLESS)) == []


def test_every_law_has_a_violation() -> None:
    """For each rule, there is planted code that violates it."""
    assert {law for law, _ in VIOLATIONS} == set(LAWS.values())


def test_no_modules_have_to_be_read_together(package: dict[str, Module]) -> None:
    """No modules import each other in a circle, not even for type checkers."""
    typing_only = "from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    import k8sedu.raft.a"
    two = planted(
        raft__a="import k8sedu.raft.b", raft__b=typing_only, raft__c="import k8sedu.raft.a"
    )
    assert import_cycles.circles(two) == [["k8sedu.raft.a", "k8sedu.raft.b"]]
    assert len(import_cycles.read_together(two)) == 1
    assert import_cycles.read_together(package) == []


def test_files_are_short(tmp_path: Path) -> None:
    """No file of the package or the tests is too long, including scripts and styles."""
    (tmp_path / "long.js").write_text("x;\n" * code_style.FILE_LINES)
    assert len(code_style.long_files([tmp_path])) == 1
    assert code_style.long_files([ROOT / "k8sedu", ROOT / "tests"]) == []


def test_nine_of_ten_functions_are_short(package: dict[str, Module]) -> None:
    """Nine of ten functions have at most 25 lines."""
    assert (
        code_style.usual_length(planted(raft__algorithm__node=LONG))
        > code_style.USUAL_FUNCTION_LINES
    )
    assert code_style.usual_length(package) <= code_style.USUAL_FUNCTION_LINES


@pytest.mark.parametrize(
    ("rule", "most", "wrong", "right"),
    [
        (
            code_style.packed_assignments,
            code_style.PACKED_ASSIGNMENTS,
            "a, b = 1, 2",
            "a, b = b, a",
        ),
        (
            code_style.nested_conditionals,
            code_style.NESTED_CONDITIONALS,
            "1 if a else 2 if b else 3",
            "1 if a else 2",
        ),
        (code_style.nested_f_strings, code_style.NESTED_F_STRINGS, "f'{f\"{a}\"}'", "f'{a:>{b}}'"),
        (
            code_style.participle_names,
            code_style.PARTICIPLE_NAMES,
            "def _found(): ...",
            "def seed(): ...",
        ),
    ],
    ids=[
        "one assignment per line",
        "no nested conditional",
        "no nested f-string",
        "no lone participle",
    ],
)
def test_terse_code_does_not_grow(
    package: dict[str, Module], rule: Law, most: int, wrong: str, right: str
) -> None:
    """Older code may break a style rule, but the number of such places never rises."""
    assert len(rule(planted(raft__algorithm__node=wrong))) == 1
    assert rule(planted(raft__algorithm__node=right)) == []
    found = rule(package)
    assert len(found) <= most, "look for the files that you changed:\n" + "\n".join(found)


def test_every_test_states_a_law() -> None:
    """Each test has a docstring that says in a sentence what must hold."""
    assert len(code_style.undocumented_tests({"a": "def test_it():\n    assert True"})) == 1
    assert code_style.undocumented_tests(TESTS) == []


def test_every_ignore_says_why(package: dict[str, Module]) -> None:
    """Each comment that disables a check gives the reason in the same line."""
    assert (
        code_style.unreasoned_ignores({name: module.text for name, module in package.items()}) == []
    )


@pytest.mark.parametrize(
    "line", ["x = 1  # no" + "qa", "x = 1  # no" + "qa: T201", "x = 1  # type: ig" + "nore[misc]"]
)
def test_an_ignore_without_a_reason_is_caught(line: str) -> None:
    """A comment without a reason is reported, even if it names the rule; words after the rule count
    as a reason.
    """
    assert len(code_style.unreasoned_ignores({"a": line})) == 1
    reasoned = line.replace("qa: T201", "qa: T201 (asked for)").replace(
        "[misc]", "[misc]  # it ships no types"
    )
    assert len(code_style.unreasoned_ignores({"a": reasoned})) == (1 if reasoned == line else 0)


def test_every_ignored_rule_says_why() -> None:
    """Each rule that pyproject.toml disables has its reason beside it."""
    text = (ROOT / "pyproject.toml").read_text()
    lists = re.findall(
        r"^(?:ignore|\"[^\"]+\") = \[\n(.*?)^\]",
        text[text.index("[tool.ruff.lint]") :],
        re.DOTALL | re.MULTILINE,
    )
    lines = [line for found in lists for line in found.splitlines()]
    assert len(lines) > 10
    assert [line for line in lines if not re.search(r"#\s+\S+", line)] == []


def test_every_error_is_told_as_a_sentence(package: dict[str, Module]) -> None:
    """Every error class of the package inherits K8sEduError, so that the command line prints its
    message without a traceback.
    """
    kinds = [
        kind
        for name in package
        if name != "k8sedu.__main__"
        for _, kind in inspect.getmembers(importlib.import_module(name), inspect.isclass)
        if issubclass(kind, Exception)
        and kind.__module__.startswith("k8sedu")
        and not issubclass(kind, Warning)
    ]
    assert code_style.stray_errors([KeyError], root=K8sEduError)
    assert code_style.stray_errors(kinds, root=K8sEduError) == []


def test_every_required_package_is_used(package: dict[str, Module]) -> None:
    """Users do not have to install a package that no file imports."""
    one = planted(raft__algorithm__node="import simpy")
    assert layers.unused_packages(one, declared={"simpy", "dask"}) == [
        "pyproject.toml requires dask, which no file imports"
    ]
    assert layers.unused_packages(package, declared=CORE_PACKAGES) == []


def test_every_imported_package_is_declared(package: dict[str, Module]) -> None:
    """No file uses a package that is installed only because another package needs it."""
    assert (
        len(
            layers.undeclared_packages(
                planted(raft__views="import pandas, networkx"), declared={"pandas"}
            )
        )
        == 1
    )
    assert layers.undeclared_packages(package, declared=DECLARED) == []


def test_every_edge_exists(package: dict[str, Module]) -> None:
    """Every file in the list of edges exists."""
    assert sorted(set(purity.EDGES) - set(package)) == []


@pytest.mark.parametrize(
    "name",
    ["k8sedu", *(f"k8sedu.{system}" for system in SYSTEMS if (ROOT / "k8sedu" / system).is_dir())],
)
def test_importing_loads_no_third_party_package(name: str) -> None:
    """Importing the package or a system loads only the standard library, and NumPy where cores
    compute with columns.
    """
    script = (
        f"import sys; before = set(sys.modules); import {name}; print(*sorted(set(sys.modules) -"
        " before))"
    )
    loaded = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, text=True, check=True, timeout=600
    ).stdout.split()
    # Python's build generates this module, so the list of the standard library lacks it.
    standard = {*sys.stdlib_module_names, "_missing_stdlib_info"}
    foreign = {module.split(".")[0] for module in loaded} - standard - {"k8sedu"}
    assert foreign <= ({"numpy"} if name in NUMPY_SYSTEMS else set())


def test_every_test_file_mirrors_a_module(package: dict[str, Module]) -> None:
    """The tests of k8sedu/raft/algorithm/log.py are in tests/raft/algorithm/test_log.py, and so on
    for every module.
    """
    homeless = [
        name
        for name in TESTS
        for path in [Path(name)]
        if path.name.startswith("test_")
        and not any(path.is_relative_to(f"tests/{folder}") for folder in OF_NO_SYSTEM)
        and name not in STORIES
        for stem in [".".join(["k8sedu", *path.parts[1:-1], path.stem.removeprefix("test_")])]
        if not any(
            stem == module or stem.startswith(f"{module}_")
            for module in package
            if module.count(".") == stem.count(".")
        )
    ]
    assert homeless == []


def test_a_walk_ignores_what_libraries_attach_to_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    """All trees share one `Load` node, and IPython's tracebacks give it a `parent`. A walk that
    followed this attribute would never end.
    """
    tree = ast.parse("a + b")
    expected = list(ast.walk(tree))
    load = next(node for node in expected if isinstance(node, ast.Load))
    monkeypatch.setattr(load, "parent", ast.Pass(), raising=False)
    assert walk(tree) == expected
