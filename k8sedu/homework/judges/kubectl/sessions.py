r"""Record sessions in which students repair a cluster with the real kubectl, as text that can be
replayed.

Only the order of the commands matters, so long pauses are reduced to a few seconds. Objects in a
replay have different versions, so the versions that a program read and sent back are left out.

>>> read("at 9s uncordon node-1\nat 600s delete pod web")[1]
Fault(kind='command', at_us=600000000, arguments=Frozen(text='delete pod web'))
>>> read("at 9s crash node-1")
'has a line 1 that is neither a kubectl command nor one of its requests: at 9s crash node-1'
"""

import json
import time
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.judging import choose_translation, shown
from k8sedu.homework.judges.kubectl.shops import shop_of
from k8sedu.host.running_notebook import find_shell
from k8sedu.kube.rest.messages import Request
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.sim.faults import Fault

if TYPE_CHECKING:
    from k8sedu.kube.sim.serving.served import ServedCluster

LINES_MAX = 80
CHARACTERS_MAX = 200_000
TYPING_S = 5


def begin(given: Mapping[str, Any]) -> "ServedCluster":
    """Serve a student's broken shop to the real kubectl. The cluster takes a few seconds to reach
    its broken state.
    """
    shop = shop_of(given)
    served = kube.serve()
    served.answer(Request("GET", "/api/v1/nodes"))  # wait until etcd has elected a leader
    served.live.files.update(shop.files)
    start_us = served.now_us
    for fault in (Fault.parse(line, SYSTEM) for line in shop.lines):
        while served.now_us < start_us + fault.at_us:
            time.sleep(0.05)
        _at_word, _time, command = fault.format(SYSTEM).split(maxsplit=2)
        served.do(command)
    return served


def kubectl(served: "ServedCluster", command: str) -> None:
    """Run a command without the real kubectl, and print its output or its error."""
    with served.changed:
        served.catch_up()
        start = served.steps
        result = served.do(command)
        # The output of a command that changes something is a step of the run.
        recent_run = served.recent()  # this catches up with the clock, so count afterward
        new_count = served.steps - start
        steps = recent_run.steps[-new_count:] if new_count > 0 else ()
    results = [step.detail for step in steps if (step.kind, step.actor) == ("answer", "kubectl")]
    for output in results if result is None else [result]:
        print("\n".join([*output.lines, output.problem]).rstrip())  # noqa: T201  # as in `hand_in`


def lines_of(served: ServedCluster, given: Mapping[str, Any]) -> str:
    """Return the commands and requests that a student sent to the shop, one per line."""
    lines, _, _ = served.session()
    return "\n".join(line.format(SYSTEM) for line in lines[len(shop_of(given).lines) :])


def hand_in(served: "ServedCluster", given: Mapping[str, Any]) -> None:
    """Write the session to its answer cell, replacing the current content. If the cell cannot be
    changed, print the session.
    """
    text = lines_of(served, given)
    answer = f"session = {text!r}" if "'''" in text else f"session = r'''\n{text}\n'''"
    shell = find_shell()
    if shell is not None:
        shell.set_next_input(answer, replace=True)
    print(answer)  # noqa: T201  # a notebook shows it


def read(text: str) -> list[Fault] | str:
    """Return the commands and requests of a session, or a message if the text is not a session."""
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    if len(lines) > LINES_MAX or len(text) > CHARACTERS_MAX:
        english = (
            f"has more than {LINES_MAX} lines or {CHARACTERS_MAX} characters; keep it short enough"
            " to type"
        )
        return choose_translation(
            english, f"超过 {LINES_MAX} 行或 {CHARACTERS_MAX} 个字符，应为人能手工输入的修复"
        )
    requests: list[Fault] = []
    for number, line in enumerate(lines, 1):
        previous_us = requests[-1].at_us if requests else 0
        fault = _parse_line(line if line.startswith("at ") else _add_timestamp(previous_us, line))
        if fault is None:
            excerpt = shown(line)[1:-1]  # without the quotation marks
            english = (
                f"has a line {number} that is neither a kubectl command nor one of its requests:"
                f" {excerpt}"
            )
            return choose_translation(
                english, f"第 {number} 行既不是 kubectl 命令，也不是它发出的请求：{excerpt}"
            )
        requests.append(fault)
    return requests


def _add_timestamp(last_us: int, line: str) -> str:
    """Return a line with a time a few seconds after the previous one."""
    return (
        f"at {last_us // 1_000_000 + TYPING_S}s"
        f" {line.removeprefix('$').strip().removeprefix('kubectl ')}"
    )


def _parse_line(line: str) -> Fault | None:
    """Return the command or request in a line, or None if the line contains neither."""
    try:
        fault = Fault.parse(line, SYSTEM)
        if fault.kind not in {"command", "request"}:
            return None
        return (
            fault
            if fault.kind == "command"
            else fault._replace(
                arguments=fault.arguments.evolve(body=_strip_version_and_uid(fault))
            )
        )
    except K8sEduError, ValueError, RecursionError:
        return None


def _strip_version_and_uid(fault: Fault) -> str:
    """Return the body of a request that changes an object, without the version and uid from its
    original run.
    """
    body: str = fault.arguments.body
    if fault.arguments.method not in {"PUT", "PATCH"} or not body:
        return body
    document = json.loads(body)
    metadata = document.get("metadata") if isinstance(document, dict) else None
    if isinstance(metadata, dict):
        document["metadata"] = {
            name: value
            for name, value in metadata.items()
            if name not in {"resourceVersion", "uid"}
        }
    return json.dumps(document, separators=(",", ":"), ensure_ascii=False)
