"""The laboratory of one Docker host: start and stop containers, publish ports, and send packets
between any two places.

Each action adds a line to the plan of the run, at the displayed time, and the run is simulated
again. Everything before this time stays the same, and later lines are removed from the plan. So you
can always step back and try something else.

You can also do this from a notebook cell:
`laboratory.do("docker run -d -p 8080:80 --name web nginx")`, `laboratory.do("outside curl …")`.

Below the picture, you can type a command or select its parts from menus.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from k8sedu.docker.commands import HOST, OUTSIDE, PEERS, USUAL, read
from k8sedu.docker.sim import scenario_of, simulate
from k8sedu.docker.views.film import film
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.sim.faults import Fault, crash, request, restart
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import (
    Action,
    Button,
    Choice,
    Control,
    Document,
    FramesOnDemand,
    Prompt,
)
from k8sedu.stage.widgets.explore import Event, Explorer, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions, fork
from k8sedu.stage.widgets.prompts import PromptGuide, asks_for_help
from k8sedu.trace import Frozen, Trace

STEP_MS = 1_000
"""Time between two actions. Whole seconds are easy to read."""
NONE = "none"
ANY = "any"
"""Two choices for the host port: publish no port, or let Docker choose one."""
SUGGESTED_COMMANDS = ("docker run -d -p 8080:80 --name web nginx", "outside curl 192.168.0.10:8080")
"""What the prompt offers before the reader has typed anything."""
FORMS = (
    "docker run -d [-p 8081:80] nginx",
    *(f"docker {verb} NAME" for verb in ("stop", "start", "restart", "kill")),
    "docker rm -f NAME",
    "docker exec NAME curl 203.0.113.9:443",
    "host curl 203.0.113.9:443",
)
"""The commands from which the answer to a wrong one takes its suggestions."""
MENUS = {
    "container": (
        Action("stop", Words("docker stop", "docker stop")),
        Action("crash", Words("crash it", "让它崩溃")),
        Action("rm", Words("docker rm -f", "docker rm -f")),
        Action("from", Words("curl from here", "从这里 curl")),
    ),
    "stopped": (
        Action("start", Words("docker start", "docker start")),
        Action("rm", Words("docker rm", "docker rm")),
    ),
}


class Laboratory(Explorer):
    """One interactive host. `trace` is the current run, for charts and tables.

    >>> laboratory = lab()
    >>> laboratory.do("docker run -d -p 8080:80 --name web nginx")
    >>> laboratory.do("outside curl 192.168.0.10:8080")
    >>> laboratory.trace.where("delivered")[0].detail.container
    'web'
    """

    def __init__(self, plan: tuple[Fault, ...] = (), *, language: str | None = None) -> None:
        """Run a plan, and open the laboratory at the end of the run."""
        self.language = language
        self.picks: dict[str, Any] = {
            "image": "nginx",
            "publish": "8080",
            "restart": "no",
            "from": OUTSIDE,
            "to": "",
        }
        """The id of each menu → its selected value."""
        self.printed: str | Words = ""
        """The output of the last command."""
        self._explanation: Words | None = None
        """What the prompt shows instead of `printed`, in both languages."""
        self._rejected = ""
        """The last typed command, if it was not valid. It stays in the input field.
        """
        self.history = History(plan, lambda plan: simulate((), faults=plan))
        super().__init__(self._build_film(len(self.trace) - 1), self._handle_event)
        self.step = len(self.film.frames) - 1

    @property
    def plan(self) -> tuple[Fault, ...]:
        """All lines of the plan so far."""
        return self.history.done

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.run

    @property
    def now_ms(self) -> int:
        """The displayed time in milliseconds."""
        return self.now_us // 1000

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario, which you can save to a file."""
        return scenario_of(self.trace)

    @records_call
    def do(self, command: str) -> None:
        """Run a command now.

        Raises:
            CommandError, PortError: the command is not valid.
        """
        read(command)  # raises an error before the plan changes
        self._add_to_plan(request(command, at_ms=self._next_ms()))

    def type(self, line: str) -> str | Words:
        """Run a command as if you had typed it below the picture. Return its output."""
        self.press("command", value=line)
        return self.printed

    @records_call
    def crash(self, name: str = HOST) -> None:
        """Crash a container or the whole host."""
        self._add_to_plan(crash(name, at_ms=self._next_ms()))

    @records_call
    def restart(self) -> None:
        """Start the host again."""
        self._add_to_plan(restart(HOST, at_ms=self._next_ms()))

    @records_call
    def undo(self) -> None:
        """Remove the last line of the plan."""
        if self.history.undo():
            self._show_last_action()

    # -- running the plan --------------------------------------------------------------------------

    def _next_ms(self) -> int:
        """Return the time of the next action: the next full second after the displayed time."""
        return (self.now_ms // STEP_MS + 1) * STEP_MS

    def _add_to_plan(self, fault: Fault) -> None:
        before = self.plan
        self.history.change(fork(before, self.now_us, fault))
        self._explanation = None
        self.printed = _find_command_output(self.trace, fault.at_us)
        kept_count = len(self.plan) - 1  # without the new line
        notice = describe_replaced_actions(len(before) - kept_count)
        self._show_last_action(plays=True, notice=notice)

    def _show_last_action(self, *, plays: bool = False, notice: str | Words = "") -> None:
        """Show the run from the first step that results from the last line of the plan."""
        last_us = self.plan[-1].at_us if self.plan else 0
        first_step = next(step.index for step in self.trace if step.time_us >= last_us)
        self.show(replace(self._build_film(first_step), plays=plays, notice=notice))
        self.step = first_step

    def _build_film(self, step: int) -> Document:
        """Return the run as a film that opens at the given step."""
        full_film = film(
            self.trace,
            title=Words("One host: the lab", "一台宿主机：实验"),
            language=self.language,
        )
        # The last step only marks the end of the run, so it is left out unless it is the only one.
        without_end = full_film.frames[: len(self.trace) - 1] or full_film.frames
        phone = full_film.phone or full_film.frames
        frame = self.trace[min(step, len(self.trace) - 1)].frame or Frozen()
        return replace(
            full_film,
            frames=without_end,
            phone=FramesOnDemand([frame.time_us for frame in without_end], phone.__getitem__),
            menus=MENUS,
            controls=self._build_controls(frame),
            source=self.scenario.format(),
            start=min(step, len(without_end) - 1),
        )

    def _build_controls(self, frame: Frozen) -> tuple[Control, ...]:
        """Return the controls for a frame, and reset each pick that is no longer on offer."""
        senders = (
            OUTSIDE,
            HOST,
            *(name for name, state in frame.containers.items() if state.address),
        )
        internet_server = "203.0.113.9:443"
        targets = (*_list_targets(frame), internet_server)
        for field, options in (("from", senders), ("to", targets)):
            if self.picks[field] not in options:
                self.picks[field] = options[0]
        ports = (NONE, ANY, *(str(port) for port in _suggest_host_ports(self.picks["image"])))
        if self.picks["publish"] not in ports:
            self.picks["publish"] = ports[2]  # the first actual port number
        return (
            self._build_prompt(),
            *self._build_pickers(senders, targets, ports),
            _build_host_button(frame),
            UNDO,
        )

    def _build_prompt(self) -> Prompt:
        return Prompt(
            id="command",
            label=Words("command", "命令"),
            value=self._rejected,
            known=tuple(dict.fromkeys((*SUGGESTED_COMMANDS, *_list_commands(self.plan)))),
            printed=self._explanation or self.printed,
            failed=bool(self._rejected),
        )

    def _build_pickers(
        self, senders: tuple[str, ...], targets: tuple[str, ...], ports: tuple[str, ...]
    ) -> Iterator[Control]:
        """Yield the buttons for `docker run` and `curl`, and the menus for their arguments."""
        yield Button("run", Words("docker run", "docker run"))
        yield Choice(
            "image", Words("image", "镜像"), _to_options(tuple(USUAL)), self.picks["image"]
        )
        yield Button("curl", Words("send a packet", "发送数据包"))
        yield Choice("to", Words("to", "到"), _to_options(targets), self.picks["to"])
        publish_label = Words("publish on host port", "发布到宿主机端口")
        yield Choice("publish", publish_label, _published_options(ports), self.picks["publish"])
        yield Choice("restart", "--restart", _to_options(("no", "always")), self.picks["restart"])
        yield Choice("from", Words("from", "从"), _to_options(senders), self.picks["from"])

    def _handle_event(self, event: Event) -> Document | None:
        self.step = min(event.step, len(self.film.frames) - 1)
        self.printed = ""
        self._explanation = None
        self._rejected = ""
        if event.control == "command":
            return self._run_typed_command(str(event.value).strip())
        if event.control in self.picks:
            self.picks[event.control] = str(event.value)
            return self._build_film(self.step)
        if event.control is not None:
            self._handle_button(event.control)
        elif event.action is not None and event.shape is not None:
            self._handle_menu_action(event.action, event.shape.partition("/")[2])
        return None

    def _run_typed_command(self, line: str) -> Document | None:
        """Run a typed command. If it is not valid, show the error next to the input field."""
        guide = PromptGuide(self, self._try_command, FORMS, self.now_us, ("docker", OUTSIDE, HOST))
        if asks_for_help(line):
            self.printed = guide.print_examples()
            return self._build_film(self.step)
        try:
            if line:
                self.do(line)
        except K8sEduError as error:
            self._explanation = guide.answer(line, error)
            self.printed = self._explanation.in_(self.language)
            self._rejected = line
            return self._build_film(self.step)
        if line and (output := _find_docker_error(self.trace, self.plan[-1].at_us)):
            self._explanation = guide.annotate(line, output, "Docker")
            return replace(self.film, controls=self._build_film(self.step).controls)
        return None

    def _try_command(self, command: str) -> None:
        read(command)
        self.history.change(fork(self.plan, self.now_us, request(command, at_ms=self._next_ms())))
        if output := _find_docker_error(self.trace, self.plan[-1].at_us):
            raise K8sEduError(output)

    def _handle_button(self, button: str) -> None:
        if button == "run":
            self.do(run_line(self.picks, taken=self._list_container_names()))
        elif button == "curl":
            self.do(curl_line(self.picks["from"], self.picks["to"]))
        elif button == UNDO.id:
            self.undo()
        elif button == "host":
            frame = self.trace[self.step].frame
            if frame is not None and frame.up:
                self.crash()
            else:
                self.restart()

    def _handle_menu_action(self, action: str, name: str) -> None:
        if action == "crash":
            self.crash(name)
        elif action == "from":
            self.do(curl_line(name, self.picks["to"]))
        else:
            self.do(f"docker {'rm -f' if action == 'rm' else action} {name}")

    def _list_container_names(self) -> tuple[str, ...]:
        frame = self.trace[self.step].frame
        return tuple(frame.containers) if frame is not None else ()


def _build_host_button(frame: Frozen) -> Button:
    if frame.up:
        return Button("host", Words("host fails", "宿主机失效"))
    return Button("host", Words("host comes back", "宿主机恢复"))


def run_line(picks: dict[str, Any], *, taken: tuple[str, ...]) -> str:
    """Return the reader's choices as a `docker run` command.

    >>> run_line({"image": "nginx", "publish": "8080", "restart": "no"}, taken=("nginx-1",))
    'docker run -d -p 8080:80 --name nginx-2 nginx'
    """
    image = picks["image"]
    port = USUAL[picks["image"]][0]
    stem = image.rpartition("-")[2]  # "peer" for hyperledger/fabric-peer
    name = next(
        f"{stem}-{number}" for number in range(1, len(taken) + 2) if f"{stem}-{number}" not in taken
    )
    publish = {NONE: "", ANY: f" -p {port}"}.get(picks["publish"], f" -p {picks['publish']}:{port}")
    restarts = "" if picks["restart"] == "no" else f" --restart {picks['restart']}"
    return f"docker run -d{publish}{restarts} --name {name} {image}"


def _list_commands(plan: tuple[Fault, ...]) -> Iterator[str]:
    """Yield the commands of a plan, the latest first."""
    return (fault.arguments.data for fault in reversed(plan) if fault.kind == "request")


def _find_command_output(trace: Trace, at_us: int) -> str | Words:
    """Return the output of a command: Docker's error message, or what happened to the packet."""
    steps = [step for step in trace if step.time_us >= at_us]
    outcomes = [
        step.detail.says for step in steps if step.kind in {"delivered", "refused", "dropped"}
    ]
    return _find_docker_error(trace, at_us) or (Words(*outcomes[0]) if outcomes else "")


def _find_docker_error(trace: Trace, at_us: int) -> str:
    steps = (step for step in trace if step.time_us >= at_us)
    return next((str(step.detail.text) for step in steps if step.kind in {"conflict", "error"}), "")


def curl_line(sender: str, goal: str) -> str:
    """Return the command that sends a packet.

    >>> curl_line("web", "172.17.0.3:6379")
    'docker exec web curl 172.17.0.3:6379'
    """
    return (
        f"{sender} curl {goal}"
        if sender in {OUTSIDE, HOST}
        else f"docker exec {sender} curl {goal}"
    )


def _list_targets(frame: Frozen) -> tuple[str, ...]:
    """Return the possible targets of a packet: the host's published ports, and each container's own
    ports.
    """
    published = (f"{frame.host.address}:{row.host_port}" for row in frame.rows)
    direct = (
        f"{container.address}:{port.partition('/')[0]}"
        for container in frame.containers.values()
        if container.address
        for port in container.listens
    )
    return tuple(dict.fromkeys((*published, *direct))) or (f"{frame.host.address}:8080",)


def _suggest_host_ports(image: str) -> tuple[int, ...]:
    first = USUAL[image][0]
    return tuple(dict.fromkeys((8080, first, first + 1000, first + 2000)))


def _to_options(values: tuple[str, ...]) -> tuple[tuple[str, str | Words], ...]:
    return tuple((value, value) for value in values)


def _published_options(ports: tuple[str, ...]) -> tuple[tuple[str, str | Words], ...]:
    labels = {
        NONE: Words("not published", "不发布"),
        ANY: Words("Docker chooses", "由 Docker 选择"),
    }
    return tuple((port, labels.get(port, port)) for port in ports)


@opens("docker.lab")
def lab(*, peers: bool = False, language: str | None = None) -> Laboratory:
    """Open the laboratory with an empty host, or with two peers of a blockchain."""
    plan = (
        tuple(request(line, at_ms=STEP_MS * number) for number, line in enumerate(PEERS, start=1))
        if peers
        else ()
    )
    return Laboratory(plan, language=language)
