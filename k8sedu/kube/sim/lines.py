"""The lines of a cluster's scenario: commands, faults and the behavior of containers, each with its
time.

    at 0s    apply web.yaml
    at 20s   set image deployment/web web=web:2
    at 30s   crash node-2
    at 40s   rollout undo deployment/web
    at 60s   stop kube-controller-manager until 80s
    at 70s   cut off node-1 until 90s
    at 80s   slow disk etcd-1 takes 200ms until 2m
    at 90s   join node-4
    at 0s    image web:3 crashes after 5s, ignores SIGTERM
    at 0s    requests to web: 50/s rising to 400/s in 2 min, then 20/s
    at 0s    before write 2 of shop-controller: delete pod web-0
    at 1.5s  request POST /api/v1/namespaces/default/pods by kubectl {"metadata":{"name":"web"}}

See `kube.sim.faults` for all faults, `kube.kubelet.behavior_language` for the behavior of images,
and `kube.sim.load` for request rates. A command after `before write` runs immediately before a
component's write, not at a fixed time. The last line is a request of a program to the API server. A
served cluster records such requests, so that you can run the same session again. All other lines
are kubectl commands.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubectl.command import words_of
from k8sedu.kube.kubectl.verbs import TOP_LEVEL_COMMANDS, UNSUPPORTED_COMMANDS, help_about, verb_of
from k8sedu.kube.kubelet.behavior_language import BehaviorError, read_scenario
from k8sedu.kube.kubelet.static_pods import read_copy
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.kube.sim.load import LoadError, read_load
from k8sedu.limits import check_digits
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, format_time
from k8sedu.sim.phrases import rephrase, suggest_lines
from k8sedu.sim.vocabulary import Shorthands
from k8sedu.text.spelling import nearest
from k8sedu.trace import Frozen

SYSTEM = "kube"
PHRASES = {"cut TARGET off": "cut off TARGET", "undo TARGET": "rollout undo TARGET"}
_REQUEST = re.compile(
    r"request\s+(POST|PUT|PATCH|DELETE)\s+(/\S*)(?:\s+as\s+(\S+))?(?:\s+by\s+(\S+))?(?:\s+(\S.*))?"
)
"""`request METHOD PATH [as CONTENT-TYPE] [by PROGRAM] [BODY]`."""
_LOAD = re.compile(r"requests to (?:service/|svc/)?([a-z0-9./-]+)\s*[:：]\s*(.+)", re.IGNORECASE)
"""Such as `requests to web: 50/s`."""
_BEFORE_WRITE = re.compile(r"before write (\d+) of (\S+?)\s*[:：]\s*(\S.*)", re.IGNORECASE)
"""Such as `before write 2 of shop-controller: delete pod web-0`."""


class Lines(Shorthands[Fault]):
    """Reads and writes the lines of a cluster's scenario.

    >>> fault = LINES.read("stop kube-scheduler until 80s", 60_000_000)
    >>> fault.kind, fault.arguments
    ('stop', Frozen(target='kube-scheduler', until_us=80000000))
    >>> LINES.write(fault), LINES.read("scale deploy/web --replicas=3", 0).kind
    ('at 60s stop kube-scheduler until 80s', 'command')
    """

    def read(self, words: str, at_us: int) -> Fault:
        """Parse a line: a fault, an image's behavior, a load, a request or a command.

        Raises:
            FaultError: a fault has no target, its end is before its beginning, or the behavior of
                an image is unknown.
            LimitError: a number has too many digits.
        """
        (words,) = rephrase(words, PHRASES)
        if FAULTS.name_in(words):
            return FAULTS.read(words, at_us)
        if words.lower().startswith("image "):
            return Fault("image", at_us, _parse_image(words))
        if words.lower().startswith("request "):
            return Fault("request", at_us, _parse_request(words))
        if match := _LOAD.fullmatch(words.strip()):
            service, load = match.groups()
            longest_number = max(re.findall(r"\d+", load), key=len, default="")
            check_digits(longest_number)
            return Fault("requests", at_us, _parse_load(service, load))
        if match := _BEFORE_WRITE.fullmatch(words.strip()):
            count, target, command_line = match.groups()
            check_digits(count)
            command = _parse_command(command_line).text
            arguments = Frozen(count=int(count), target=target, text=command)
            return Fault("before write", at_us, arguments)
        return Fault("command", at_us, _parse_command(words))

    def read_each(self, text: str, at_us: int) -> list[Fault]:
        """Parse a line; a fault may have several targets."""
        return FAULTS.read_each(text, at_us) if FAULTS.name_in(text) else [self.read(text, at_us)]

    def write(self, fault: Fault) -> str:
        """Return the line of a fault."""
        write = WRITERS.get(fault.kind)
        text = FAULTS[fault.kind].words(fault) if write is None else write(fault.arguments)
        return f"at {format_time(fault.at_us)} {text}"


LINES = Lines()


# -- kinds of lines ------------------------------------------------------------------------------


def _parse_image(text: str) -> Frozen:
    """Parse the behavior of an image's containers."""
    image, _, behavior = text[len("image ") :].strip().partition(" ")
    try:
        read_scenario(f"image {image}: {behavior}")
    except BehaviorError as error:
        raise FaultError(str(error)) from None
    return Frozen(image=image, behavior=behavior.strip())


def _parse_load(service: str, load: str) -> Frozen:
    """Parse the rate of requests to a Service from outside."""
    try:
        read_load(load)
    except LoadError as error:
        raise FaultError(str(error)) from None
    return Frozen(service=service, load=" ".join(load.split()))


def _parse_request(text: str) -> Frozen:
    """Parse a program's request to the API server."""
    match = _REQUEST.fullmatch(text.strip())
    if match is None:
        example = "request DELETE /api/v1/namespaces/default/pods/web"
        raise FaultError(
            f"got {text[:80]!r}, expected a method, a path and a body, such as {example!r}"
        )
    method, target, content_type, program, body = (part or "" for part in match.groups())
    return Frozen(method=method, target=target, type=content_type, program=program, body=body)


def _parse_command(text: str) -> Frozen:
    """Parse a user's command."""
    verb = text.lower().removeprefix("kubectl ").split()[0]
    if verb in {"scp", "ssh"}:
        # This is called only for the error that it raises if the command is not valid.
        read_copy(text)
    if verb not in (*TOP_LEVEL_COMMANDS, *UNSUPPORTED_COMMANDS) and not _is_command(text):
        lines = (
            *FAULTS.list_lines(),
            *PHRASES,
            *(f"{name} …" for name in (*TOP_LEVEL_COMMANDS, "image")),
        )
        match = nearest(verb, (*TOP_LEVEL_COMMANDS, *FAULTS.names, "image"))
        hint = f"did you mean {match!r}?" if match else f"expected {suggest_lines(verb, lines)}"
        raise FaultError(f"got {text.strip()!r}; {hint}")
    return Frozen(text=text.strip())


def _is_command(text: str) -> bool:
    """Return whether the line is a kubectl command written differently, such as `$ k get pods` or
    `help`.

    >>> _is_command("$ k -n shop get pods"), _is_command("help"), _is_command("dance")
    (True, True, False)
    """
    try:
        parts = words_of(text)
        return read_copy(text) is not None or help_about(parts) is not None or bool(verb_of(parts))
    except K8sEduError:
        return False


def _write_request(request: Frozen) -> str:
    parts = (("as", request.type), ("by", request.program), ("", request.body))
    clauses = [f"{keyword} {part}".strip() for keyword, part in parts if part]
    return " ".join([f"request {request.method} {request.target}", *clauses])


WRITERS: dict[str, Callable[[Frozen], str]] = {
    "before write": lambda line: f"before write {line.count} of {line.target}: {line.text}",
    "command": lambda line: str(line.text),
    "image": lambda line: f"image {line.image} {line.behavior}",
    "request": _write_request,
    "requests": lambda line: f"requests to {line.service}: {line.load}",
}
"""Kind of line, except faults → the function that returns its text after the time."""
