"""Each extra works when it is the only one installed. The packages that it does not bring are
hidden from a new process, so these tests install nothing.
"""

import subprocess
import sys
import tomllib
from collections.abc import Iterable
from functools import cache
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ROOT = Path(__file__).parents[2]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
EXTRAS = PROJECT["optional-dependencies"]
HIDE = """
from importlib.machinery import PathFinder
from pathlib import Path
find_spec = PathFinder.find_spec
PathFinder.find_spec = lambda name, *rest: None if name in {} else find_spec(name, *rest)
"""
USES = {
    "lab": """
import ipykernel.kernelapp, jupyterlab.labapp
import k8sedu.cli.lab, k8sedu.course.steps
""",
    "slides": """
import ipykernel, nbformat, playwright.sync_api, pptx
from nbformat.v4 import new_code_cell, new_markdown_cell, new_notebook
from k8sedu.cli import main
cells = [new_markdown_cell("# Talk"), new_code_cell("print(1234 * 5678)")]
nbformat.write(new_notebook(cells=cells), "talk.ipynb")
main(["slides", "talk.ipynb", "--unmeasured"], standalone_mode=False)
assert b"7006652" in Path("talk.html").read_bytes()
""",
    "docs": """
import myst_parser.sphinx_ext.main, sphinx_immaterial
""",
    "homework": """
from k8sedu.homework.tables.saved_tables import read_saved
from k8sedu.homework.tables.written_tables import write_table
text = "student,name\\npetr,Petr Dvořák\\n"
write_table(Path("class.xlsx"), text)
Path("class.csv").write_text(text, encoding="cp1250")
assert all("Dvořák" in read_saved(Path(name), ()).text for name in ("class.xlsx", "class.csv"))
""",
    "sandbox": """
from k8sedu.homework.sandbox.webassembly.deno import find_deno
assert Path(find_deno()).is_file()
""",
    "serve": """
import grpc, re2, wsproto
import k8sedu.etcd.serving.grpc_server, k8sedu.kube.sim.serving.upgrades
from k8sedu.kube.apiserver.cel.syntax import compiled
assert len(compiled("self.size < 3").parts) == 2
""",
    "controller": """
import greenlet, kubernetes.dynamic
import k8sedu.cli.kube.run.runner
""",
    "cluster": """
from distributed import Client
import k8sedu.cli.homework.grade
""",
    "video": """
from k8sedu import raft
animation = raft.simulate(size=1, seed=7, duration_ms=1).play()
assert b"ftyp" in animation.save("run.mp4").read_bytes()[:12]
""",
}
"""Extra → a program that uses it, or that loads its feature if that needs a server."""


def installed_by(lines: Iterable[str]) -> set[str]:
    """Return the distributions that pip installs for these requirements."""
    seen = set()
    waiting = [(line, "") for line in lines]
    while waiting:
        line, parent_extra = waiting.pop()
        requirement = Requirement(line)
        if requirement.marker and not requirement.marker.evaluate({"extra": parent_extra}):
            continue
        name = canonicalize_name(requirement.name)
        if name == "rfc3987-syntax":  # requirements/lock.py leaves it out
            continue
        for extra in ("", *requirement.extras):
            if (name, extra) not in seen:
                seen.add((name, extra))
                waiting += [(line, extra) for line in metadata.requires(name) or ()]
    return {name for name, _ in seen}


@cache
def distributions_by_module() -> dict[str, set[str]]:
    """Return the distributions that provide each top-level module."""
    modules = metadata.packages_distributions()
    return {module: set(map(canonicalize_name, names)) for module, names in modules.items()}


def run_alone(extra: str, program: str, folder: Path) -> subprocess.CompletedProcess[str]:
    """Run a program with only the core and one extra."""
    kept = {"k8sedu", *installed_by([*PROJECT["dependencies"], *EXTRAS[extra]])}
    hidden = [module for module, names in distributions_by_module().items() if not names & kept]
    command = [sys.executable, "-c", HIDE.format(hidden) + program]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


# `make test` does not install nbgrader, and `test` has no feature of its own.
@pytest.mark.parametrize("extra", sorted(EXTRAS.keys() - {"nbgrader", "test"}))
def test_an_extra_needs_no_other(extra: str, tmp_path: Path) -> None:
    """The feature of an extra works with only the packages that the extra brings."""
    result = run_alone(extra, USES[extra], tmp_path)
    assert result.returncode == 0, result.stderr


def test_other_extras_are_hidden(tmp_path: Path) -> None:
    """With the wrong extra, a feature fails and says what to install."""
    assert "openpyxl>=" in run_alone("video", USES["homework"], tmp_path).stderr
