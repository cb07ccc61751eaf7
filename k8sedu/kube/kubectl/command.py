"""Runs kubectl command lines against an API server.

A command that has to wait does not block. It returns its output so far, and a value that describes
what it is waiting for. The caller controls the simulated time, and continues the command later.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.apiserver.capacity import OverCapacityError
from k8sedu.kube.apiserver.handler import Handler
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.rbac import User, user_called
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubectl.call import Call, KubectlContext, Nodes, Note, OutputItem, PendingCommand
from k8sedu.kube.kubectl.client import Client
from k8sedu.kube.kubectl.flags import known_flags, parse, span_ms, split
from k8sedu.kube.kubectl.problems import format_kubectl_error
from k8sedu.kube.kubectl.real_flags import is_real
from k8sedu.kube.kubectl.verbs import (
    GLOBAL_KUBECTL_FLAGS,
    TOP_LEVEL_COMMANDS,
    VERBS,
    help_about,
    verb_of,
)
from k8sedu.kube.kubelet.guesses import as_notice

MANAGERS = {
    **dict.fromkeys(("apply", "diff"), "kubectl-client-side-apply"),
    **dict.fromkeys(("cordon", "drain", "scale", "uncordon"), "kubectl"),
}
"""Command → its field manager, unless that is `kubectl-` with the name of the command."""
CHANGING = frozenset({
    "annotate", "apply", "autoscale", "cordon", "create", "delete", "drain", "expose", "label",
    "patch", "replace", "rollout pause", "rollout restart", "rollout resume", "rollout undo", "run",
    "scale", "set", "taint", "uncordon",
})  # fmt: skip
"""The commands that write. Most read the object first, and can already fail there."""
STRICT = ("apply", "create", "replace")
"""The commands for which an unknown field is an error by default."""
VALIDATIONS = {"warn": "Warn", "ignore": "Ignore", "false": "Ignore"}
"""A value of `--validate` → the option `fieldValidation`, if it is not `Strict`."""
NOT_ATTACHED = "does not attach; use kubectl logs or exec to reach the container"
IGNORED = {
    ("debug", "profile"): "ignores --profile",
    ("debug", "stdin"): NOT_ATTACHED,
    ("logs", "follow"): "prints the log so far, and does not follow it",
    ("run", "attach"): NOT_ATTACHED,
    ("run", "rm"): "does not delete the Pod afterward",
    ("run", "stdin"): NOT_ATTACHED,
}
"""A command and a flag that it accepts without effect → what the built-in kubectl does instead."""


class Unfinished(NamedTuple):
    """A command that is still waiting: its command line, its timeout, and what it is waiting
    for.
    """

    line: str
    until_ms: int | None
    pending: PendingCommand


class Result(NamedTuple):
    """The output of a command."""

    lines: tuple[str, ...] = ()
    """The lines on stdout."""
    problem: str = ""
    """The text on stderr: an error, or a warning from a command that succeeded."""
    exit: int = 0
    """The exit code: 1 if anything failed."""
    unfinished: Unfinished | None = None
    namespace: str = ""
    """The namespace for later commands, if this command has set one."""

    @property
    def waits(self) -> bool:
        """Whether the command is still waiting for something."""
        return self.unfinished is not None


class Kubectl:
    """kubectl for one user and one server.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> kubectl = Kubectl(
    ...     server, files={"web.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: web}}"}
    ... )
    >>> kubectl.run("kubectl apply -f web.yaml", now_ms=0).lines
    ('configmap/web created',)
    >>> kubectl.run("scale deployment/web --replicas=3", now_ms=1_000).problem
    'Error from server (NotFound): deployments.apps "web" not found'

    Args:
        server: the API server.
        files: name → text of the files that `-f` may name.
        read: returns the text of a file that is not in `files`.
        namespace: the namespace if no flag names one.
        nodes: access to the containers, for `exec`, `logs` and `top`; None for a server without
            nodes.
    """

    verbs = TOP_LEVEL_COMMANDS
    """The first words of all commands."""

    def __init__(
        self,
        server: ApiServer,
        *,
        files: Mapping[str, str] | None = None,
        read: Callable[[str], str] | None = None,
        namespace: str = "default",
        nodes: Nodes | None = None,
    ) -> None:
        self.nodes = nodes
        self.server = server
        self.files = dict(files or {})
        self.namespace = namespace
        self._read = read
        self.on_change: Callable[[ApiRequest, ApiError | None], None] | None = None
        """Called with each request of a command that changes objects, and with its error."""
        self.on_call: Callable[[str, Call], None] | None = None
        """Called with the name of a command and its arguments, before it runs or continues."""

    def run(self, line: str, *, now_ms: int) -> Result:
        """Run a command line; the word `kubectl` at its start is optional."""
        try:
            if (help_lines := help_about(words_of(line))) is not None:
                return Result(tuple(help_lines))
            name, call = self._parse_call(line, now_ms)
            verb = VERBS[name]
            output = _run_with_notices(name, call)
            timeout_ms = span_ms(call.text("timeout", verb.default_timeout))
            # A timeout of 0 sets no deadline.
            until_ms = now_ms + timeout_ms if timeout_ms else None
            result = _collect_result(_interleave_warnings(output, call), line, until_ms)
        except OverCapacityError:
            # This is a limit of the simulation, not an error that kubectl would print.
            raise
        except K8sEduError as error:
            return Result((), format_kubectl_error(error), 1)
        self.namespace = result.namespace or self.namespace
        return result

    def go_on(self, result: Result, *, now_ms: int) -> Result:
        """Continue an unfinished command, and return its new output. A finished command prints
        nothing.
        """
        if result.unfinished is None:
            return Result()
        line, until_ms, pending = result.unfinished
        try:
            name, call = self._parse_call(line, now_ms)
            verb = VERBS[name]
            assert verb.follow is not None, f"{line!r} waits, but no function continues it"
            new_result = _collect_result(verb.follow(call, pending), line, until_ms)
        except K8sEduError as error:
            return Result((), format_kubectl_error(error), 1)
        if new_result.waits and until_ms is not None and now_ms >= until_ms:
            return _fail_with_timeout(new_result)
        return new_result

    def _parse_call(self, line: str, now_ms: int) -> tuple[str, Call]:
        name, words = verb_of(words_of(line))
        verb = VERBS[name]
        arguments, flags = parse(words, known_flags(GLOBAL_KUBECTL_FLAGS + verb.flags), name)
        client = Client(Handler(self.server), User(), now_ms=now_ms)
        call = Call(
            server=client,
            words=arguments,
            flags=flags,
            read=self._read_file,
            default_namespace=self.namespace,
            now_ms=now_ms,
            nodes=self.nodes,
            file_names=self.files,
        )
        if call.has("record"):
            flag_words = (f"--{flag}={value}" for flag in flags for value in flags[flag])
            call = call._replace(cause=" ".join(("kubectl", name, *arguments, *flag_words)))
        client.options = _write_options(name, call)
        if self.on_change and is_changing(name) and call.dry_run == "none":
            client.on_reply = self.on_change
        if call.text("as"):
            client.user = user_called(call.text("as"), tuple(flags.get("as-group", ())))
        if self.on_call:
            self.on_call(name, call)
        return name, call

    def _read_file(self, name: str) -> str:
        if self._read is not None and name not in self.files:
            return self._read(name)
        return self.files[name]


def is_changing(command: str) -> bool:
    """Return whether the purpose of a command is to change objects."""
    # `CHANGING` has whole names (`rollout undo`) and first words (`set` for `set image`).
    return bool({command, command.partition(" ")[0]} & CHANGING)


def _write_options(command: str, call: Call) -> dict[str, str]:
    """Return the options with which a command writes."""
    verb = command.partition(" ")[0]
    manager = "kubectl" if call.has("server-side") else MANAGERS.get(verb, f"kubectl-{verb}")
    validation = call.text("validate", "strict" if verb in STRICT else "warn").lower()
    options = {
        "fieldManager": call.text("field-manager", manager),
        "fieldValidation": VALIDATIONS.get(validation, "Strict"),
    }
    return options | {"dryRun": "All"} if call.dry_run == "server" or verb == "diff" else options


def _run_with_notices(command: str, call: Call) -> Iterator[OutputItem]:
    """Run a command, with a notice for each flag that the real kubectl treats differently."""
    for flag in call.flags:
        if flag != "--" and not is_real(command, flag):
            yield Note(as_notice(f"the real kubectl {command} has no --{flag}, and would fail"))
    yield from VERBS[command].run(call)
    for flag in call.flags:  # these matter only if the command has not failed
        if (command, flag) in IGNORED:
            yield Note(as_notice(f"the built-in kubectl {IGNORED[command, flag]}"))


def _interleave_warnings(output: Iterator[OutputItem], call: Call) -> Iterator[OutputItem]:
    """Yield the output of a command, and each warning of the server as soon as it has arrived."""
    printed_count = 0

    def new_warnings() -> list[Note]:
        nonlocal printed_count
        texts = list(call.server.warnings)[printed_count:]
        printed_count += len(texts)
        return [Note(f"Warning: {text}") for text in texts]

    if "record" in call.flags:
        yield Note("Flag --record has been deprecated, --record will be removed in the future")
    try:
        for item in output:
            yield from new_warnings()
            yield item
    except K8sEduError:
        yield from new_warnings()
        raise
    yield from new_warnings()


def words_of(line: str) -> list[str]:
    """Return the words after `kubectl`, or after its common short form `k`.

    >>> words_of("$ k get pods  # all of them")
    ['get', 'pods']
    """
    words = split(line)
    return words[1:] if words and words[0].lower() in {"kubectl", "k"} else words


def _fail_with_timeout(result: Result) -> Result:
    """Return the result of a command that has reached its timeout."""
    assert result.unfinished is not None
    pending = result.unfinished.pending
    messages = [f"timed out waiting for the condition on {name}" for name in pending.names] or [
        "timed out waiting for the condition"
    ]
    problem = pending.timeout_message or (
        f"error: {messages[0]}" if len(messages) == 1 else "\n".join(messages)
    )
    return Result(result.lines, "\n".join(filter(None, (result.problem, problem))), 1)


def _collect_result(output: Iterator[OutputItem], line: str, until_ms: int | None) -> Result:
    """Collect the output of a command, including an error that ends the command."""
    lines: list[str] = []
    problems: list[str] = []
    failed = False
    unfinished = None
    namespace = ""
    try:
        for item in output:
            if isinstance(item, str):
                lines.append(item)
            elif isinstance(item, PendingCommand):
                unfinished = Unfinished(line, until_ms, item)
            elif isinstance(item, KubectlContext):
                namespace = item.namespace
            elif isinstance(item, Note):
                problems.append(item.text)
                failed = failed or item.is_failure
            else:
                problems.append(format_kubectl_error(item))
                failed = True
    except OverCapacityError:
        raise
    except K8sEduError as error:
        problems.append(format_kubectl_error(error))
        failed = True
    return Result(
        lines=tuple(lines),
        problem="\n".join(problems),
        exit=int(failed),
        unfinished=unfinished,
        namespace=namespace,
    )
