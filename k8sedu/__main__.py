"""The command line: `python -m k8sedu` and the script `k8sedu` start here."""

import os
import sys
import warnings

if __name__ == "__main__" and not sys.flags.safe_path:
    # Search the current folder last: a file random.py in it must not replace Python's random.
    sys.path.append(sys.path.pop(0))

from k8sedu.host.interrupts import exit_on_ctrl_c


def run() -> None:
    """Run the command line. Ctrl-C works from the start, even while modules are loading."""
    with exit_on_ctrl_c("Interrupted."):
        from k8sedu.cli import main
        from k8sedu.host import progress
    # Without lines in its log, a job that runs for minutes looks as if it hangs.
    progress.show("off" if os.environ.get("K8SEDU_PROGRESS") == "off" else "always")
    # The user of a command has no line of Python that a warning could point to.
    warnings.formatwarning = lambda message, *_, **__: f"Warning: {message}\n"
    main(prog_name="k8sedu")


if __name__ == "__main__":
    run()
