"""A test declares what it needs in one way, so a green `make test` is green on a new machine."""

import ast
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import matplotlib as mpl
import pytest
from support import needs

TESTS = Path(__file__).parents[1]
ROOT = TESTS.parent
OTHER_REASONS = re.compile(
    r"sys\.(platform|version_info|base_prefix|hash_info)|os\.(name|gete?uid)|/proc/|hasattr\("
    r"|find_spec\(|__version_info__"
)
"""A skip may depend on the operating system, the user, Python, or a Python package."""
OTHER_SKIPS = {
    "conftest.py": ("{CONFORMANCE} has no", "runs again at the end"),
    "test_cheats.py": ("has no target", "has no threads"),
    "test_kube_run.py": ("only the API server of a model",),
    "test_pip_command.py": ("packaged without pip",),
    "test_requirements.py": ("the package index does not answer",),
    "test_sandbox.py": ("ordinary user",),
    "test_served_memory.py": ("only Linux shows",),
    "test_served_secrets.py": ("one loopback address",),
    "test_served_transcripts.py": ("scenarios in one process",),
    "test_sweep_bench.py": ("the goal is for two cores",),
}
"""A file → the reasons of its further skips, none of which is a missing program or font."""
LOOKUP = re.compile(r"which\(|has_sandbox|font|environ")

SUITE = """
import pytest
from support.needs import path_of

@pytest.fixture
def real_etcd():
    return path_of("etcd")

@pytest.fixture
def cluster(real_etcd):
    return real_etcd

def test_plain(): pass

@pytest.mark.slow
def test_slow(): pass

def test_fixture(cluster):
    assert cluster.endswith("etcd")

@pytest.mark.needs("etcd")
def test_marker(): pass

@pytest.mark.slow
@pytest.mark.needs("etcd")
def test_both(): pass

@pytest.mark.nightly
def test_undeclared():
    path_of("etcd")
"""

on_linux = pytest.mark.skipif(sys.platform != "linux", reason="the scripts are written for Linux")


def forbidden_skips(source: str, allowed: tuple[str, ...] = ()) -> Iterator[int]:
    """Yield the line of each skip that should be a `needs` marker."""
    nodes = list(ast.walk(ast.parse(source)))
    conditions = {
        statement.value: ast.unparse(node.test)
        for node in nodes
        if isinstance(node, ast.If)
        for statement in node.body
        if isinstance(statement, ast.Expr)
    }
    for call in (node for node in nodes if isinstance(node, ast.Call)):
        name = ast.unparse(call.func)
        if not re.fullmatch(r"(pytest\.)?(mark\.)?skip(if)?", name):
            continue
        if any(reason in ast.unparse(call) for reason in allowed):
            continue
        condition = ast.unparse(call.args[0]) if name.endswith("if") else conditions.get(call, "")
        if LOOKUP.search(condition) or not OTHER_REASONS.search(condition):
            yield call.lineno


def test_no_test_skips_itself_for_a_program() -> None:
    """Such a test would never run: `.ci/run` hides the program, and `make slow` leaves it out."""
    sources = {path: path.read_text(encoding="utf-8") for path in TESTS.rglob("*.py")}
    del sources[Path(needs.__file__)]
    places = [
        f"{path}:{line}"
        for path, source in sources.items()
        if "skip" in source
        for line in forbidden_skips(source, OTHER_SKIPS.get(path.name, ()))
    ]
    assert not places, f"use @pytest.mark.needs with a name from {needs.__file__} at {places}"


@pytest.mark.parametrize(
    ("source", "lines"),
    [
        ("pytest.mark.skipif(shutil.which('etcd') is None, reason='')", [1]),
        ("pytest.mark.skipif(os.name == 'nt' or not which('etcd'), reason='')", [1]),
        ("if ETCD is None:\n    pytest.skip('')", [2]),
        ("try: start()\nexcept OSError: pytest.skip('')", [2]),
        ("pytest.mark.skipif(os.name == 'nt', reason='')", []),
        ("if sys.platform != 'linux':\n    pytest.skip('')", []),
        ("cluster.skip(60)", []),
    ],
)
def test_the_rule_finds_each_form_of_a_skip(source: str, lines: list[int]) -> None:
    """It does not matter how the program was looked for."""
    assert list(forbidden_skips(source)) == lines


@pytest.fixture
def suite(tmp_path: Path) -> Path:
    """Return a folder with a small test suite and an `etcd`."""
    (tmp_path / "test_suite.py").write_text(SUITE, encoding="utf-8")
    (tmp_path / "etcd").touch(mode=0o755)
    return tmp_path


def run_pytest(suite: Path, selection: str) -> str:
    """Return pytest's output on a machine whose only programs are in the suite's folder."""
    own = {"PATH": str(suite), "PYTHONPATH": str(TESTS), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", needs.__name__, "-rA", "-m", selection],
        cwd=suite,
        env=os.environ | own,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.stdout + done.stderr


@on_linux
@pytest.mark.parametrize(
    ("target", "expected"), [("test", ["plain"]), ("slow", ["slow", "fixture", "marker", "both"])]
)
def test_each_test_belongs_to_one_target(suite: Path, target: str, expected: list[str]) -> None:
    """Together, `make test` and `make slow` run each test once."""
    recipe = subprocess.check_output(["make", "-n", target, "PYTEST_FLAGS="], cwd=ROOT, text=True)
    (selection,) = re.findall(r"-m '(.*?)'", recipe)
    assert re.findall(r"PASSED \S+::test_(\w+)", run_pytest(suite, selection)) == expected


def test_a_missing_program_is_one_line(suite: Path) -> None:
    """The line counts its tests and says how to get it."""
    (suite / "etcd").unlink()
    lines = re.findall(r"SKIPPED \[(\d+)\] .*:\d+: (.*)", run_pytest(suite, "needs"))
    assert lines == [("3", "no etcd: apt-get install etcd-server")]


def test_an_undeclared_program_fails_although_it_is_installed(suite: Path) -> None:
    """The failure says what to add."""
    assert 'uses etcd; add @pytest.mark.needs("etcd")' in run_pytest(suite, "nightly")


def test_a_misspelled_need_is_refused(suite: Path) -> None:
    """Otherwise, the test would be skipped on every machine."""
    (suite / "test_suite.py").write_text(SUITE.replace('"etcd"', '"ectd"'), encoding="utf-8")
    assert "needs 'ectd', expected one of" in run_pytest(suite, "needs")


@on_linux
@pytest.mark.needs("bash")
@pytest.mark.skipif(mpl.__version_info__ < (3, 11), reason="it cannot ignore the system's fonts")
@pytest.mark.parametrize("has_unshare", [True, False])
def test_bare_hides_all_but_the_system(tmp_path: Path, has_unshare: bool) -> None:
    """Each other need is reported as missing, once."""
    if not has_unshare:
        (tmp_path / "unshare").symlink_to("/bin/false")
    report = subprocess.check_output(
        [ROOT / ".ci/bare", sys.executable, needs.__file__],
        env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        text=True,
    )
    # uv may be a package of this Python.
    kept = {"bash", "dash", "git", "history", "landlock", "sandbox", "setpriv", "uv"}
    missing = [name for name in re.findall(r"no (\S+):", report) if name not in kept]
    assert missing == [name for name in needs.NEEDS if name not in kept]


@on_linux
@pytest.mark.needs("bash")
def test_an_environment_outlives_bare(tmp_path: Path) -> None:
    """`make slow` uses the .venv that `.ci/bare make test` has created. The exit code is kept."""
    line = f"python3 -m venv --without-pip {shlex.quote(str(tmp_path))} && exit 7"
    path = f"{Path(sys.executable).parent}:{os.defpath}"
    done = subprocess.run(
        [ROOT / ".ci/bare", "sh", "-c", line], env=os.environ | {"PATH": path}, check=False
    )
    assert done.returncode == 7
    subprocess.run([tmp_path / "bin/python", "-c", ""], check=True)
