"""What a command or an HTTP request has done, for the record of its line.

The outcome follows from the requests and from what the API server has stored. It does not depend on
what kubectl prints: `scale` says "scaled" even if the number was the same before.
"""

import json

from k8sedu.kube.api.errors import ApiError, BadRequestError, TooManyRequestsError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Place
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.command import Result, is_changing
from k8sedu.kube.kubelet.guesses import as_notice
from k8sedu.kube.rest.messages import Answer, Request, Stream, Upgrade
from k8sedu.language import Words
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import RunningLine
from k8sedu.trace import Frozen
from k8sedu.trace.script import DONE, Outcome

REASONS = {
    "partly": Words("it made only some of its changes; {message}", "只完成了部分修改；{message}"),
    "not_finished": Words("kubectl has not finished yet", "kubectl 还没有结束"),
    "blocked": Words("{pod} may not be evicted. {message}", "不允许驱逐 {pod}。{message}"),
}
EXIT_CODE_PREFIX = "command terminated with exit code "
NOTICES = ("Warning:", "error when evicting pods/", as_notice(""))
"""The beginnings of those lines on stderr that do not say why a command has ended."""
MAX_MESSAGE_LENGTH = 500


class Invocation:
    """One command or request, from its start until it has finished."""

    def __init__(self, line: RunningLine) -> None:
        self.line = line
        self.is_changing = False
        """Whether its purpose is to change something. Otherwise, it is done without a change."""
        self.has_changed = False
        self._arguments: dict[str, str] = {}
        self._targets: dict[str, None] = {}
        self._blocked_pods: dict[str, str] = {}
        """Pod → why its latest eviction was refused."""

    def follow_call(self, verb: str, call: Call) -> None:
        """Note the arguments of a kubectl command, and from now on its requests."""
        self.is_changing = is_changing(verb)
        self._arguments["verb"] = verb
        if verb == "exec":
            # The pseudo-flag "--" holds the number of arguments before the `--`.
            self._arguments["executes"] = " ".join(call.words[int(call.text("--", "1")) :])
        report_reply = call.server.on_reply

        def note_reply(request: ApiRequest, error: ApiError | None) -> None:
            report_reply(request, error)
            self._note_request(request, error)

        call.server.on_reply = note_reply

    def _note_request(self, request: ApiRequest, error: ApiError | None) -> None:
        place = request.place
        if request.verb == "get" and place.resource.kind == "Namespace" and self._targets:
            return  # after NotFound, kubectl checks whether the namespace is missing, too
        if request.verb == "create" and not place.name:
            place = place._replace(name=request.body["metadata"].get("name", ""))
        self.add_place(place)
        if place.subresource == "eviction":
            self._blocked_pods.pop(place.name, None)
            if isinstance(error, TooManyRequestsError):
                self._blocked_pods[place.name] = error.message

    def note_write(self, written: ApiObject) -> None:
        """Note that the API server has changed an object."""
        self.has_changed = True
        self.add_target(written.KIND or written.kind, written.key)

    def add_place(self, place: Place) -> None:
        """Add the object that a request names, if it names one."""
        if place.name:
            key = f"{place.namespace}/{place.name}" if place.resource.namespaced else place.name
            self.add_target(place.resource.kind, str(key))

    def add_target(self, kind: str, key: str) -> None:
        """Add an object under its name in steps. A node has the name that faults use."""
        self._targets[key if kind == "Node" else f"{kind}/{key}"] = None

    def update_record(self) -> None:
        """Store the targets and the arguments so far in the record of the line."""
        if self.line.runner is not None:
            arguments = self.line.runner.records[self.line.number].arguments
            arguments = Frozen({**arguments, **self._arguments})
            self.line.update(targets=tuple(self._targets), arguments=arguments)

    def judge_result(self, result: Result) -> Outcome:
        """Return the outcome of a command after its latest output."""
        if result.waits and self._blocked_pods:
            pod, message = min(self._blocked_pods.items())
            return waiting("blocked", pod=pod, message=message)
        if result.waits:
            return waiting("not_finished")
        errors = [line for line in result.problem.splitlines() if not line.startswith(NOTICES)]
        # `diff` and `auth can-i` give their answer as an exit code, without an error.
        if not result.exit or not errors:
            return self._judge_success()
        if errors[-1].startswith(EXIT_CODE_PREFIX):
            # The program has run in its container, and may have changed something there.
            return Outcome(DONE, "error", Frozen(message=errors[-1]))
        # An error that ends with a colon continues on the next lines.
        return self._judge_failure(
            " ".join(errors) if errors[0].rstrip().endswith(":") else errors[0]
        )

    def judge_response(self, request: Request, response: Answer | Stream | Upgrade) -> Outcome:
        """Return the outcome of an HTTP request."""
        if not isinstance(response, Answer):
            return Outcome()
        if response.status >= BadRequestError.code:
            return self._judge_failure(_read_error_message(response))
        # A POST that succeeds without a write asks a question, as a TokenReview does.
        self.is_changing = request.method != "POST" or "dryRun" in request.query
        return self._judge_success()

    def _judge_success(self) -> Outcome:
        return no_effect("unchanged") if self.is_changing and not self.has_changed else Outcome()

    def _judge_failure(self, message: str) -> Outcome:
        if len(message) > MAX_MESSAGE_LENGTH:
            message = f"{message[:MAX_MESSAGE_LENGTH]}…"
        return refuse("partly" if self.has_changed else "error", message=message)


def _read_error_message(response: Answer) -> str:
    try:
        return str(json.loads(response.body)["message"])
    except ValueError, KeyError:
        # The response for an unknown path is plain text.
        return response.body.decode(errors="replace").strip()
