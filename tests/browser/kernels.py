"""Kernels for tests that start at once: copies of one process that has already loaded third-party
packages, but not k8sedu.

A notebook's kernel needs two or three seconds to load matplotlib, pandas and IPython, which are
always the same. Here, one process has loaded them and forks for each kernel. `installed` creates a
kernel spec that takes precedence, so every program that starts a kernel called python3 (nbclient,
JupyterLab) gets such a copy: a separate process with the folder, environment and arguments of the
call.

The file contains three programs: the process that is copied (`serve`), the command in the kernel
spec (`start`), and the module.
"""

import os
import signal
import socket
import sys

TYPE_CHECKING = False  # only for types, because it takes long to load
if TYPE_CHECKING:
    import subprocess
    from pathlib import Path

LOADED = (
    *(
        "IPython.core.completer",
        "anywidget",
        "ipykernel.kernelapp",
        "ipykernel.zmqshell",
        "ipywidgets",
        "matplotlib.backends.backend_svg",
    ),
    *(
        "matplotlib.pyplot",
        "networkx",
        "pandas",
        "simpy",
        "yaml",
    ),
)


# -- the process that is copied --------------------------------------------------------------------


def serve(place: str) -> None:
    """Load the packages, then create copies on request, until the starter closes the input."""
    import gc
    import importlib
    import importlib.util
    import select

    # A kernel chooses this backend before matplotlib loads. The backend itself must load in the
    # copy, where it finds the shell that shows a cell's charts.
    os.environ["MPLBACKEND"] = "module://matplotlib_inline.backend_inline"
    for name in LOADED:
        if importlib.util.find_spec(name.partition(".")[0]):
            importlib.import_module(name)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # remove copies that have ended
    gc.collect()
    gc.freeze()
    # `pause_gc` would unfreeze these objects, and each collection would then scan and copy them.
    gc.freeze = gc.unfreeze = lambda: None
    gc.set_threshold(50_000, 10, 20)  # as in conftest.py
    with socket.socket(socket.AF_UNIX) as door:
        door.bind(place)
        door.listen(16)
        while sys.stdin not in (asked := select.select([door, sys.stdin], [], [])[0]):
            caller, _ = door.accept()
            if asked and os.fork() == 0:
                door.close()
                become_kernel(caller)
            caller.close()
    os._exit(0)


def become_kernel(caller: socket.socket) -> None:
    """In the copy, use folder, environment, arguments and streams of the caller, and end together
    with it.
    """
    import json
    import threading

    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.setsid()
    data, streams, _, _ = socket.recv_fds(caller, 1 << 20, 3)
    order = json.loads(data)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    sys.stdin, sys.stdout, sys.stderr = (
        open(0),  # noqa: SIM115  # the kernel closes them
        open(1, "w"),  # noqa: SIM115  # the kernel closes them
        open(2, "w"),  # noqa: SIM115  # the kernel closes them
    )
    os.chdir(order["folder"])
    os.environ.clear()
    os.environ.update(order["environment"])
    sys.argv = ["ipykernel_launcher", *order["arguments"]]
    caller.sendall(str(os.getpid()).encode())

    def live_as_long() -> None:
        caller.recv(1)
        os._exit(0)

    threading.Thread(target=live_as_long, daemon=True).start()
    from ipykernel import kernelapp

    kernelapp.launch_new_instance()
    os._exit(0)


# -- the command in the kernel spec ----------------------------------------------------------------


def start(place: str, arguments: list[str]) -> None:
    """Request a copy, run as long as it does, and forward signals to it."""
    import json

    environment = {
        name: value for name, value in os.environ.items() if name != "JPY_PARENT_PID"
    }  # the copy has a different parent process
    order = {
        "folder": os.getcwd(),  # noqa: PTH109  # without pathlib this starts faster
        "environment": environment,
        "arguments": arguments,
    }
    with socket.socket(socket.AF_UNIX) as caller:
        caller.connect(place)
        socket.send_fds(caller, [json.dumps(order).encode()], [0, 1, 2])
        kernel = int(caller.recv(32))
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda number, _: os.kill(kernel, number))
        while caller.recv(1):
            pass


# -- the module ------------------------------------------------------------------------------------


def installed(folder: Path) -> subprocess.Popen[bytes]:
    """Write the kernel spec into a folder for JUPYTER_PATH, and start the process that is copied.
    It ends when its input is closed.
    """
    import json
    import subprocess
    import time

    place = folder / "door"
    spec = folder / "kernels" / "python3"
    spec.mkdir(parents=True)
    argv = [sys.executable, "-S", "-E", __file__, "start", str(place), "-f", "{connection_file}"]
    (spec / "kernel.json").write_text(
        json.dumps({"argv": argv, "display_name": "Python 3 (ipykernel)", "language": "python"})
    )
    with (folder / "log").open("w") as log:
        process = subprocess.Popen(
            [sys.executable, __file__, "serve", str(place)],
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=log,
        )
    while not place.exists():
        assert process.poll() is None, (folder / "log").read_text()
        time.sleep(0.02)
    return process


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(sys.argv[2])
    else:
        start(sys.argv[2], sys.argv[3:])
