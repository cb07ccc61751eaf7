import json
import pickle
import subprocess
import sys

import pytest

from k8sedu import raft

SHELL = """
import json, sys
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

shell = InteractiveShell.instance(config=Config(HistoryManager={"enabled": False}))
shell.run_cell("from k8sedu import raft; run = raft.simulate(duration=300)")
printed = {}
for cell in sys.argv[1:]:
    with capture_output() as seen:
        shell.run_cell(cell)
    printed[cell] = seen.stdout.strip().splitlines()
print(json.dumps(printed))
"""
MISTAKES = {
    "raft.simulate('at 1s crsh n1')": "crash",
    "raft.simulate(sead=3)": "did you mean 'seed'?",
    "raft.simulate('', 3)": "positional",
    "raft.simulat()": "did you mean 'simulate'?",
    "run.plya()": "did you mean 'play'?",
    "run.play(strat=3)": "did you mean 'start'?",
    "run.fork(duraton=3)": "did you mean 'duration'?",
}
IN_FUNCTION = "def show():\n    run.play('x')\nshow()"
VERBOSE = [f"%xmode Verbose\n{cell}" for cell in ("run.play('x')", "run.plya()")]


@pytest.fixture(scope="module")
def printed(tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[str]]:
    """Return what IPython prints for each cell. A shell changes its process, so it gets its own."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("IPYTHONDIR", str(tmp_path_factory.mktemp("ipython")))
        cells = [*MISTAKES, IN_FUNCTION, *VERBOSE]
        output = subprocess.check_output([sys.executable, "-c", SHELL, *cells])
    return dict(json.loads(output))


@pytest.mark.parametrize("cell", MISTAKES)
def test_a_mistake_prints_two_lines(printed: dict[str, list[str]], cell: str) -> None:
    """They are the user's line and our sentence."""
    line, sentence = printed[cell]
    assert line == f"line 1: {cell}"
    assert MISTAKES[cell] in sentence


def test_all_lines_of_the_user_are_printed(printed: dict[str, list[str]]) -> None:
    """A mistake in a function shows the call and the line in the function."""
    assert printed[IN_FUNCTION][:-1] == ["line 3: show()", "line 2, in show: run.play('x')"]


@pytest.mark.parametrize("cell", VERBOSE, ids=["ours", "built-in"])
def test_verbose_mode_shows_all_frames(printed: dict[str, list[str]], cell: str) -> None:
    """IPython prints its own traceback, with the frames inside k8sedu."""
    assert any("File" in line and "k8sedu" in line for line in printed[cell])


def test_a_shortened_error_can_leave_its_process() -> None:
    """A pool of workers pickles the errors of a sweep."""
    with pytest.raises(TypeError) as caught:
        raft.simulate(sead=3)  # type: ignore[call-arg] # the mistake under test
    assert str(pickle.loads(pickle.dumps(caught.value))) == str(caught.value)
