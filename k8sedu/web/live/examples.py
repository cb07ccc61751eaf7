"""Choose the example in a code cell: a call from the text of the lesson, or a run of the
laboratory's system as a film.

Left out: an example for each argument, because the lesson has them.
"""

import ast
import builtins
import re
from collections.abc import Sequence

import k8sedu
from k8sedu.loading.lazy import public_names
from k8sedu.markup.needed import free_names, lines_for

EXAMPLES = {
    "raft": "run = raft.simulate(size=5, seed=8)\nrun.play()",
    "etcd": ('run = etcd.run_commands(["put a 1", "put b 2", "put a 3", "delete b"])\nrun.play()'),
    "protocol": (
        'run = protocol.simulate("bully", faults=["at 500 crash n4"])\nprotocol.play(run)'
    ),
    "docker": (
        'run = docker.simulate(["docker run -d -p 8080:80 --name web nginx", "outside curl'
        ' 192.168.0.10:8080"])\nrun.play()'
    ),
    "mesos": "run = mesos.simulate(seed=5, duration_ms=5_000)\nrun.play()",
    "swarm": 'run = swarm.simulate(seed=5, strategy="random")\nrun.play()',
    "borg": "run = borg.simulate(seed=5, preemption=False)\nrun.play()",
    "kube": (
        'run = kube.simulate(commands="at 1s create deployment web --image=web:1 --replicas=2",'
        " duration_s=20)\nrun.play()"
    ),
}
"""The first part of a laboratory's name, such as `raft` → example code for its cell."""


def example_for(laboratory: str) -> str:
    """Return the code for the cell below a laboratory.

    >>> print(example_for("raft.lab"))
    run = raft.simulate(size=5, seed=8)
    run.play()
    """
    return EXAMPLES[laboratory.partition(".")[0]]


def example_in(text: str, lesson: Sequence[str]) -> str:
    """Return the first call in a text that uses only names from the lesson or from k8sedu. If there
    is none, return a run of the lesson's system.

    >>> example_in(
    ...     "Try `raft.lab`, `raft.simulate(…)`, `nobody()` and `raft.simulate(size=one)`.",
    ...     ["one = 1"],
    ... )
    'raft.simulate(size=one)'
    >>> print(example_in("Try it.", ["from k8sedu import etcd"]))
    run = etcd.run_commands(["put a 1", "put b 2", "put a 3", "delete b"])
    run.play()
    """
    quoted_call = next(
        (code for code in re.findall(r"`([^`]+)`", text) if _is_runnable_call(code, lesson)), ""
    )
    system = next(
        (name for cell in lesson for name in re.findall(r"\w+", cell) if name in EXAMPLES), ""
    )
    return quoted_call or EXAMPLES.get(system, "")


def _is_runnable_call(code: str, lesson: Sequence[str]) -> bool:
    try:
        body = ast.parse(code).body
    except SyntaxError:
        return False
    value = body[0].value if len(body) == 1 and isinstance(body[0], ast.Expr) else None
    if not isinstance(value, ast.Call):
        return False
    _, _, function_name = ast.unparse(value.func).rpartition(".")
    if not function_name.islower():
        return False  # a class has no output
    _, undefined = lines_for(free_names(body), lesson)
    return undefined <= {*dir(builtins), *public_names(k8sedu)}
