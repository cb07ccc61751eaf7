"""Tests for kernels that lack a part of the Landlock sandbox. A seccomp filter on the test's own
child process makes this kernel respond as they do.
"""

import io
import json
import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from support.mini_assignment import SECRET, write

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.reports import autograder
from k8sedu.homework.sandbox.webassembly import runtime
from tests.homework.conftest import hand_in, reference

pytestmark = pytest.mark.needs("landlock", "webassembly")

KERNEL = """
import ctypes
from k8sedu.homework.reports import autograder
from k8sedu.homework.sandbox import choice
from k8sedu.homework.sandbox.inside import seccomp as s

def without_call(number):
    code = s._encode_instruction(s.LOAD_WORD, s.NUMBER_AT)
    code += s._encode_instruction(s.JUMP_EQUAL, number, no=1)
    code += s._encode_instruction(s.RETURN, s.NOT_KNOWN) + s._encode_instruction(s.RETURN, s.ALLOW)
    return ctypes.byref(s._Program(4, code))
"""
NO_LANDLOCK = "s.install(without_call(444))"
LACKS = {
    "does not provide it": NO_LANDLOCK,
    "allows no seccomp listener": "s.install(without_call(s._SECCOMP))",
    "already has one": "s.install(without_call(999)); s.install_with_listener(without_call(999))",
}
"""A part of the message → the code that causes it."""


@pytest.fixture(autouse=True)
def no_bubblewrap(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in an empty folder, which is also the only one with programs."""
    runtime.runtime()  # as setup.sh does, while npm is still on the path
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("K8SEDU_SANDBOX", raising=False)


def run(*lines: str) -> subprocess.CompletedProcess[str]:
    """Run code in a new process."""
    command = [sys.executable, "-c", "\n".join((KERNEL, *lines))]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("cause", LACKS)
def test_the_next_sandbox_is_used(cause: str) -> None:
    """A user who asks for Landlock learns what is missing."""
    done = run(
        LACKS[cause], "print(choice.choose_kind())", "with choice.use_only('landlock'): pass"
    )
    assert done.stdout == "webassembly\n", done.stderr
    assert cause in done.stderr.splitlines()[-1]


def test_the_autograder_falls_back_to_webassembly() -> None:
    """A correct answer gets its points there, or no grade if WebAssembly lacks its package."""
    write(("half(7), 4", "half(7), 3"))
    assignment = load(Path("mini.ipynb"))
    with zipfile.ZipFile(io.BytesIO(autograder.package(assignment, SECRET))) as archive:
        private = [name for name in archive.namelist() if name.startswith("homework/")]
        archive.extractall("source", private)
    submitted = Path("submission/mini.ipynb")
    submitted.parent.mkdir()
    with_pandas = {"q1": "def half(size):\n    import pandas\n    return size // 2"}
    own_seed = seed(SECRET, "mini", "ada")
    submitted.write_bytes(hand_in(assignment, with_pandas, seed=own_seed).content)
    assert "needs the package pandas" in run(NO_LANDLOCK, "autograder.run('.')").stderr
    assert not Path("results").exists()
    unmarked = {
        name: re.sub(".*### .*\n?", "", text) for name, text in reference(assignment).items()
    }
    submitted.write_bytes(hand_in(assignment, unmarked, seed=own_seed).content)
    run(NO_LANDLOCK, "autograder.run('.')")
    result = json.loads(Path("results/results.json").read_bytes())
    assert (result["score"], result["extra_data"]["sandbox"]) == (6, "webassembly")
