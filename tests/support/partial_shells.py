"""Run a notebook in an IPython shell that lacks some of what ipykernel adds.

    python -m support.partial_shells jupyterlite notebooks/01_raft_election.ipynb

Every traceback is printed to standard error, also those that IPython catches in a formatter or in a
callback. The exit status says whether there was one.
"""

import io
import json
import sys
import traceback
from contextlib import redirect_stdout
from pathlib import Path
from types import SimpleNamespace

from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config


def lack_request():
    """Fail as a context variable does that was never set."""
    raise LookupError


SHELLS = {
    "bare": {},
    "jupyterlite": {"kernel": SimpleNamespace()},
    "no-kernel": {"get_parent": dict},
    "no-request": {"kernel": None, "get_parent": lambda: None},
    "unset-request": {"kernel": SimpleNamespace(), "get_parent": lack_request},
    "partial-request": {
        "kernel": SimpleNamespace(),
        "get_parent": lambda: {"header": {"msg_type": "execute_request"}, "metadata": None},
    },
}
"""The name of a shell → the attributes that it has beyond those of IPython."""


def run_notebook(kind, path):
    """Run all code cells, and return the tracebacks."""
    tracebacks = []
    shell = InteractiveShell.instance(config=Config(HistoryManager={"enabled": False}))
    vars(shell).update(SHELLS[kind])
    shell.display_formatter.active_types = shell.display_formatter.format_types
    shell.showtraceback = lambda *_, **__: tracebacks.append(traceback.format_exc())
    with redirect_stdout(io.StringIO()):
        for cell in json.loads(path.read_bytes())["cells"]:
            if cell["cell_type"] == "code":
                shell.run_cell("".join(cell["source"]), store_history=True)
    return tracebacks


if __name__ == "__main__":
    sys.exit("".join(run_notebook(sys.argv[1], Path(sys.argv[2]))) or 0)
