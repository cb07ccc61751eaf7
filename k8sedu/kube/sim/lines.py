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

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NoReturn

from k8sedu.errors import K8sEduError
from k8sedu.kube.customers.curves import LoadError, read_load
from k8sedu.kube.customers.demand import read_demand
from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.kubectl.command import words_of
from k8sedu.kube.kubectl.verbs import TOP_LEVEL_COMMANDS, UNSUPPORTED_COMMANDS, help_about, verb_of
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.behavior_language import BehaviorError, Scenario, read_scenario
from k8sedu.kube.kubelet.static_pods import read_copy
from k8sedu.kube.rest.sessions import request_of
from k8sedu.kube.sim import command_outcomes, container_faults, entrance, faults
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.language import Words
from k8sedu.limits import check_digits
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, Part, format_time
from k8sedu.sim.kinds import Kind, Kinds, Syntax
from k8sedu.sim.other_models import UnknownLineError, advise_on_arguments
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.phrases import rephrase, suggest_lines
from k8sedu.sim.purposes import Purpose
from k8sedu.text.spelling import nearest
from k8sedu.trace import Frozen
from k8sedu.trace.script import DONE, LineRecord, Outcome

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster

SYSTEM = "kube"
PHRASES = {"cut TARGET off": "cut off TARGET", "undo TARGET": "rollout undo TARGET"}
PURPOSES = {
    Purpose.CRASH: ("crash NAME",),
    Purpose.RESTART: ("restart NAME",),
    Purpose.CUT_OFF: ("cut off NAME",),
    Purpose.RECONNECT: ("reconnect NAME",),
    Purpose.ADD_NODE: ("join NAME",),
    Purpose.REMOVE_NODE: ("delete node NODE",),
    Purpose.SLOW_DISK: ("slow disk MEMBER takes TIME",),
    Purpose.FAST_DISK: ("fast disk MEMBER",),
    Purpose.ADD_WORK: (
        "create deployment NAME --image=IMAGE",
        "run NAME --image=IMAGE",
        "apply FILE",
    ),
    Purpose.REMOVE_WORK: ("delete pod POD",),
    Purpose.SCALE: ("scale deployment/NAME --replicas=NUMBER",),
    Purpose.ROLL_OUT: ("rollout restart deployment/NAME",),
    Purpose.SET_RATE: ("requests to SERVICE: NUMBER/s",),
    Purpose.USE_MEMORY: ("image IMAGE leaks AMOUNT/s",),
    Purpose.FAIL_READINESS: ("image IMAGE is never ready",),
    Purpose.TAINT: ("taint node NODE KEY=VALUE:EFFECT",),
    Purpose.UNTAINT: ("taint node NODE KEY-",),
    Purpose.LABEL: ("label node NODE KEY=VALUE",),
    Purpose.UNLABEL: ("label node NODE KEY-",),
}
_REQUEST = re.compile(
    r"request\s+(POST|PUT|PATCH|DELETE)\s+(/\S*)(?:\s+as\s+(\S+))?(?:\s+by\s+(\S+))?(?:\s+(\S.*))?"
)
"""`request METHOD PATH [as CONTENT-TYPE] [by PROGRAM] [BODY]`."""
_LOAD = re.compile(r"requests to (?:service/|svc/)?([a-z0-9./-]+)\s*[:：]\s*(.+)", re.IGNORECASE)
"""Such as `requests to web: 50/s`."""
_BEFORE_WRITE = re.compile(r"before write (\d+) of (\S+?)\s*[:：]\s*(\S.*)", re.IGNORECASE)
"""Such as `before write 2 of shop-controller: delete pod web-0`."""
OBJECTS = ("Pod", "node", "workload", "Service", "object")
ASPECTS = {
    "exit": ("runs",),
    "probes": ("answers", "answers_per_s", "answer_ms"),
    "memory": ("memory_bytes", "leaks_bytes_per_s"),
    "usage": ("memory_bytes", "leaks_bytes_per_s", "writes"),
    "stop": ("stops_after_ms", "pre_stop"),
}
"""What an `image` line can be the cause of → the fields of `Behavior` that decide it."""


# -- images and load -------------------------------------------------------------------------------


def _read_image(text: str) -> Frozen | None:
    if not text.lower().startswith("image "):
        return None
    name, _, behavior = text[len("image ") :].strip().partition(" ")
    try:
        read_scenario(f"image {name}: {behavior}")
    except BehaviorError as error:
        raise FaultError(str(error)) from None
    return Frozen(image=name, behavior=behavior.strip())


def _list_aspects(scenario: Scenario) -> Iterator[str]:
    if any(source.failures or source.takes_ms for source in scenario.images.values()):
        yield "pull"
    default = Behavior()
    for behavior in scenario.behaviors.values():
        for aspect, fields in ASPECTS.items():
            if any(getattr(behavior, field) != getattr(default, field) for field in fields):
                yield aspect


@Kind(
    "image",
    (Part("image", "component"), Part("behavior", "text")),
    Words("the image {image} {behavior}", "镜像 {image} 的行为：{behavior}"),
    icon="box",
    acts_on=("image",),
    syntax=Syntax("image IMAGE BEHAVIOR", _read_image, "image {image} {behavior}".format_map),
).does
def set_image_behavior(cluster: Cluster, *, image: str, behavior: str) -> Outcome:
    """Set how the containers of an image behave from now on."""
    old_scenario = cluster.scenario
    scenario = read_scenario(f"image {image}: {behavior}")
    aspects = tuple(_list_aspects(scenario))
    cluster.script.line.update(arguments=Frozen(image=image, behavior=behavior, aspects=aspects))
    cluster.let_containers(scenario)
    return no_effect("unchanged") if cluster.scenario == old_scenario else Outcome()


def _read_load(text: str) -> Frozen | None:
    match = _LOAD.fullmatch(text.strip())
    if match is None:
        return None
    service, load = match.groups()
    check_digits(max(re.findall(r"\d+", load), key=len, default=""))
    try:
        read_load(load)
    except LoadError as error:
        raise FaultError(str(error)) from None
    return Frozen(service=service, load=" ".join(load.split()))


@Kind(
    "requests",
    (Part("service", "component"), Part("load", "text")),
    Words("clients send requests to {service}: {load}", "客户端向 {service} 发送请求：{load}"),
    icon="arrow",
    acts_on=("Service",),
    syntax=Syntax(
        "requests to SERVICE: RATE", _read_load, "requests to {service}: {load}".format_map
    ),
).does
def set_load(cluster: Cluster, *, service: str, load: str) -> Outcome:
    """Set the rate at which clients outside the cluster call a Service."""
    key = _target_service(cluster, service)
    old_stream = cluster.traffic.streams.get(key)
    new_load = read_load(load)
    cluster.traffic.begin(key, new_load)
    if old_stream is None or old_stream.load != new_load:
        return Outcome()
    # The same curve starts over, which matters unless it is flat or has only just begun.
    is_flat = len({point.per_s for point in new_load.points}) == 1
    return no_effect("unchanged") if is_flat or old_stream.began_ms == cluster.now_ms else Outcome()


@CUSTOMERS.does
def send_customers(cluster: Cluster, *, service: str, demand: str) -> Outcome:
    """Let customers call a Service. Their requests wait in a queue at each Pod."""
    key = _target_service(cluster, service)
    obstacle = entrance.find_obstacle(entrance.read_service(cluster, key))
    if obstacle not in ("", "no_service"):
        return refuse(obstacle)
    outcome = cluster.customers.begin(key, read_demand(demand))
    if obstacle and outcome.name == DONE:
        return entrance.await_service(cluster, key, cluster.script.line)
    return outcome


def _target_service(cluster: Cluster, service: str) -> str:
    """Return the key of a Service, and record it as the target of the line."""
    key = service if "/" in service else f"{cluster.terminal.namespace}/{service}"
    cluster.script.line.update(targets=(f"Service/{key}",))
    return key


# -- requests and commands -------------------------------------------------------------------------


def _read_request(text: str) -> Frozen | None:
    if not text.lower().startswith("request "):
        return None
    match = _REQUEST.fullmatch(text.strip())
    if match is None:
        example = "request DELETE /api/v1/namespaces/default/pods/web"
        raise FaultError(
            f"got {text[:80]!r}, expected a method, a path and a body, such as {example!r}"
        )
    method, target, content_type, program, body = (part or "" for part in match.groups())
    return Frozen(method=method, target=target, type=content_type, program=program, body=body)


def _write_request(request: Frozen) -> str:
    parts = (("as", request.type), ("by", request.program), ("", request.body))
    clauses = [f"{keyword} {part}".strip() for keyword, part in parts if part]
    return " ".join([f"request {request.method} {request.target}", *clauses])


@Kind(
    "request",
    (
        Part("method", "text"),
        Part("target", "text"),
        *(Part(field, "text", optional=True) for field in ("type", "program", "body")),
    ),
    Words("a client sends {method} {target}", "客户端发送 {method} {target}"),
    icon="person",
    step="command",
    acts_on=OBJECTS,
    syntax=Syntax(
        "request METHOD PATH [as TYPE] [by PROGRAM] [BODY]", _read_request, _write_request
    ),
).does
def send_request(cluster: Cluster, **arguments: str) -> Outcome:
    """Send an HTTP request to the API server. A served cluster records its clients in this form."""
    request = request_of(Fault("request", cluster.now_us, Frozen(arguments)))
    _, outcome = cluster.terminal.run_request(request)
    return outcome


def _read_command(text: str) -> Frozen | None:
    verb = _read_first_word(text)
    if verb in {"scp", "ssh"}:
        # This is called only for the error that it raises if the command is not valid.
        read_copy(text)
    if verb in (*TOP_LEVEL_COMMANDS, *UNSUPPORTED_COMMANDS) or _is_command(text):
        return Frozen(text=text.strip())
    return None


def _read_first_word(text: str) -> str:
    return text.lower().removeprefix("kubectl ").split()[0]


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


@Kind(
    "command",
    (Part("text", "text"),),
    Words("the user runs {text}", "用户输入 {text}"),
    icon="person",
    acts_on=OBJECTS,
    syntax=Syntax("[kubectl] COMMAND", _read_command, "{text}".format_map),
).does
def run_command(cluster: Cluster, *, text: str) -> Outcome:
    """Run a kubectl command."""
    _, outcome = cluster.terminal.run_command(text)
    return outcome


def _read_planned_command(text: str) -> Frozen | None:
    match = _BEFORE_WRITE.fullmatch(text.strip())
    if match is None:
        return None
    count, target, command_line = match.groups()
    check_digits(count)
    command = _read_command(command_line) or _reject_line(command_line)
    return Frozen(count=int(count), target=target, text=command.text)


@Kind(
    "before write",
    (faults.COUNT, faults.OF, Part("text", "text")),
    run_command.caption,
    icon="person",
    step="command",
    acts_on=("component",),
    syntax=Syntax(
        "before write NUMBER of NAME: COMMAND",
        _read_planned_command,
        "before write {count} of {target}: {text}".format_map,
    ),
).does
def plan_command(cluster: Cluster, *, count: int, target: str, text: str) -> Outcome:
    """Run a kubectl command immediately before this write of a component."""
    line = cluster.script.line
    cluster.places[target].plan(
        "before write", count, lambda _: line.act(run_command.do, cluster, text=text)
    )
    return waiting("before_write")


# -- all of them -----------------------------------------------------------------------------------


def check_line_times(lines: Iterable[Fault], end_us: int) -> None:
    """Raise a ClusterError if a line is after the end of its run."""
    late_line = next((line for line in lines if line.at_us > end_us), None)
    if late_line is not None:
        end = f"the run's end at {end_us / 1_000_000:g} s"
        raise ClusterError(f"{late_line.format(SYSTEM)!r} is too late, expected a time up to {end}")


def _reject_line(text: str) -> NoReturn:
    verb = _read_first_word(text)
    lines = (*LINES.list_lines(), *(f"{name} …" for name in TOP_LEVEL_COMMANDS))
    match = nearest(verb, (*TOP_LEVEL_COMMANDS, *LINES.names, "image"))
    hint = f"did you mean {match!r}?" if match else f"expected {suggest_lines(verb, lines)}"
    raise UnknownLineError(f"got {text.strip()!r}; {hint}", text.strip(), LINES)


class ClusterKinds(Kinds):
    """The vocabulary of a cluster.

    >>> fault = LINES.read("stop kube-scheduler until 80s", 60_000_000)
    >>> LINES.write(fault), LINES.read("scale deploy/web --replicas=3", 0).kind
    ('at 60s stop kube-scheduler until 80s', 'command')
    """

    def spell_out(self, text: str) -> str:
        """Refuse a line of no kind. The advice includes the commands of kubectl."""
        _reject_line(text)

    def name_line(self, text: str) -> str:
        """Return the name of a line, or the verb of a kubectl command."""
        verb = _read_first_word(rephrase(text, self.phrases)[0])
        return super().name_line(text) or (verb if verb in TOP_LEVEL_COMMANDS else "")

    def name_thing(self, line: str) -> str:
        """Return the first thing that a line can act on."""
        return super().name_thing(line) or run_command.acts_on[0]

    def advise_on_refusal(self, text: str, message: str) -> Words | None:
        """Return kubectl's form of a command that is written as in a smaller model."""
        # This is how kubectl begins its own complaints. The API server's have a capital.
        return advise_on_arguments(self, text) if message.startswith("error:") else None

    def write(self, fault: Fault) -> str:
        """Format a fault as a line, whose time has a unit."""
        return f"at {format_time(fault.at_us)} {self[fault.kind].words(fault)}"

    def start_record(self, fault: Fault, outcome: Outcome, *, position: int) -> LineRecord:
        """Return a line's record. Views quote its text, which omits a body: it may be a Secret."""
        record = super().start_record(fault, outcome, position=position)
        if fault.kind == send_request.name:
            return record._replace(text=_write_request(fault.arguments.evolve(body="")))
        return record


LINES: Kinds = ClusterKinds.of(
    faults,
    container_faults,
    __name__,
    phrases=PHRASES,
    reasons={**faults.FAULTS.reasons, **command_outcomes.REASONS, **entrance.REASONS},
    purposes=PURPOSES,
)
