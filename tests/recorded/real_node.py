"""Record sessions on a cluster with a real node, and replay them on the model.

The law is that the model answers as the real cluster did, or says that it does not know. The README
of `tests/conformance/k8s/node` describes the files and the cluster.
"""

import argparse
import json
import re
import secrets
import shlex
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from k8sedu.kube.lab.system_programs import manifests
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings
from recorded.canonical import Canon

FOLDER = Path(__file__).parents[1] / "conformance" / "k8s" / "node"
SETTINGS = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)
TOO_LONG_S = 200
NOTICES = ("k8sedu: ", "Warning: ", "error: the built-in kubectl ")


class Answer(NamedTuple):
    """The lines that a command has printed, and its exit code."""

    stdout: tuple[str, ...] = ()
    stderr: tuple[str, ...] = ()
    code: int = 0

    def lines(self) -> list[str]:
        """Return the answer as the lines of a session."""
        code = [f"? {self.code}"] if self.code else []
        return [*_marked(">", self.stdout), *_marked("!", self.stderr), *code]


class Step(NamedTuple):
    """A command, the real answer, and what excuses another answer."""

    command: str
    manifest: tuple[str, ...] = ()
    real: Answer = Answer()
    notices: tuple[str, ...] = ()
    wording: tuple[str, ...] = ()

    def lines(self) -> list[str]:
        """Return the step as the lines of a session."""
        asked = [f"$ {self.command}", *_marked("|", self.manifest)]
        excuses = [*_marked("~", self.notices), *_marked("=", self.wording)]
        return [*asked, *self.real.lines(), *excuses]


class Session(NamedTuple):
    """Commands that build on each other, in a namespace of their own."""

    title: str
    steps: tuple[Step, ...]

    def text(self) -> str:
        """Return the session as it is stored."""
        lines = [f"## {self.title}", *(line for step in self.steps for line in step.lines())]
        return "\n".join(lines) + "\n"


def _marked(mark: str, lines: tuple[str, ...]) -> list[str]:
    return [f"{mark} {line}".rstrip() for line in lines]


def read_sessions(text: str) -> Iterator[Session]:
    """Yield the sessions in the text of a file."""
    for part in re.split(r"^## ", text, flags=re.MULTILINE)[1:]:
        title, *steps = re.split(r"^\$ ", part, flags=re.MULTILINE)
        yield Session(title.strip(), tuple(map(_read_step, steps)))


def _read_step(text: str) -> Step:
    command, *lines = text.split("\n")
    marked = dict.fromkeys("|>!?~=", ())
    for line in filter(None, lines):
        marked[line[0]] += (line[2:],)
    real = Answer(marked[">"], marked["!"], int(marked["?"][0]) if marked["?"] else 0)
    return Step(command, marked["|"], real, marked["~"], marked["="])


class Terminal:
    """Runs the steps of one session. A subclass provides `kubectl` and `sleep`."""

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.canon = Canon(keeps_nodes=True, names={namespace: "$NS"})
        self.kubectl(["create", "namespace", namespace])
        self.sleep(2)  # for the default ServiceAccount

    def answer(self, step: Step) -> Answer:
        """Run a step, and replace what differs in every run with placeholders."""
        command = step.command.replace("$NS", self.namespace)
        manifest = "\n".join((*step.manifest, "")).replace("$NS", self.namespace)
        if command.startswith("sleep "):
            self.sleep(int(command.split()[1]))
            return Answer()
        if command == "warnings":
            return Answer(tuple(sorted(set(self._lines(self.events(is_notice=False))))))
        if inside := re.fullmatch(r"in ([^:]+): (.*)", command):
            command = f"exec {inside[1]} -- sh -c {shlex.quote(inside[2])}"
        stdout, stderr, code = self.kubectl(shlex.split(command), manifest)
        # The built-in kubectl only prints a container's exit code, so both are read from there.
        if ended := re.search(r"command terminated with exit code (\d+)\n?", stderr):
            stderr = stderr.replace(ended[0], "")
            code = int(ended[1])
        return Answer(self._lines(stdout), self._lines(stderr), code)

    def events(self, *, is_notice: bool) -> str:
        """Return either the `Simplified` events or the other warnings, one per line."""
        events = json.loads(self.kubectl(["get", "events", "-o", "json"])[0])["items"]
        return "\n".join(
            f"{event['reason']}: {' '.join(event['message'].split())}"
            for event in events
            if (event["reason"] == "Simplified") == is_notice
            and (is_notice or event["type"] == "Warning")
        )

    def _lines(self, text: str) -> tuple[str, ...]:
        return tuple(line.rstrip() for line in self.canon(text).rstrip("\n").splitlines())


class RealTerminal(Terminal):
    """The real kubectl, with the cluster of a kubeconfig."""

    sleep = staticmethod(time.sleep)

    def __init__(self, kubeconfig: str) -> None:
        self.kubeconfig = kubeconfig
        super().__init__(f"case{secrets.token_hex(3)}")

    def kubectl(self, words: list[str], manifest: str = "") -> tuple[str, str, int]:
        """Return the stdout, the stderr and the exit code of a command."""
        command = ["kubectl", "--kubeconfig", self.kubeconfig, "-n", self.namespace, *words]
        done = subprocess.run(
            ["timeout", str(TOO_LONG_S), *command],
            input=manifest,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        return done.stdout, done.stderr, done.returncode


class ModelTerminal(Terminal):
    """The built-in kubectl, with the cluster of `kube serve` in simulated time."""

    def __init__(self) -> None:
        self.live = LiveCluster(SETTINGS, seed=0, clock_ms=0, frames=False)
        self.sleep(1)
        self.live.files["system.yaml"] = manifests(metrics=False)
        self.live.type("apply -f system.yaml")
        self.sleep(10)
        super().__init__("case000000")

    def sleep(self, seconds: float) -> None:
        """Let simulated time pass."""
        self.live.go_on(until_us=self.live.now_us + int(seconds * 1_000_000))

    def kubectl(self, words: list[str], manifest: str = "") -> tuple[str, str, int]:
        """Return the stdout, the stderr and the exit code of a command."""
        self.live.files["STDIN"] = manifest
        command = shlex.join(["-n", self.namespace, *words])
        if manifest:
            command = command.replace(" -f -", " -f STDIN")
        results = [self.live.type(command)]
        self.live.people.on_progress = lambda _, result: results.append(result)
        until_us = self.live.now_us + TOO_LONG_S * 1_000_000
        self.sleep(0.2)
        while results[-1].waits and self.live.now_us < until_us:
            self.sleep(0.2)
        stdout = "\n".join(line for result in results for line in result.lines)
        stderr = "\n".join(result.problem for result in results if result.problem)
        return stdout, stderr, 124 if results[-1].waits else results[-1].exit


def differences(session: Session) -> Iterator[str]:
    """Yield a report for each step in which the model breaks the law."""
    terminal = ModelTerminal()
    warnings: list[str] = []
    for step in session.steps:
        answer = terminal.answer(step)
        added = [line for line in answer.stderr if line not in step.real.stderr]
        notices = [line for line in added if line.startswith(NOTICES)]
        # A warning about a manifest still holds later, unlike a notice about a single command.
        warnings += [line for line in notices if line.startswith("Warning: ")]
        bare = answer._replace(stderr=tuple(line for line in answer.stderr if line not in notices))
        events = "" if bare == step.real else terminal.events(is_notice=True)
        if fault := _fault(step, bare, "\n".join([*notices, *warnings, events])):
            yield "\n".join([f"--- {fault}", *step.lines(), "model:", *answer.lines(), events])


def _fault(step: Step, answer: Answer, notices: str) -> str:
    if answer == step.real:
        return "the answers agree, so remove the excuse" if step.notices or step.wording else ""
    if step.notices:
        return "" if all(part in notices for part in step.notices) else "the notice is missing"
    if step.wording and answer.code == step.real.code:
        return ""
    return "the answers differ"


def record(session: Session, kubeconfig: str) -> Session:
    """Return a session with the answers of a real cluster."""
    terminal = RealTerminal(kubeconfig)
    steps = tuple(step._replace(real=terminal.answer(step)) for step in session.steps)
    terminal.kubectl(["delete", "namespace", terminal.namespace, "--wait=false"])
    return session._replace(steps=steps)


def main() -> None:
    """Record the sessions of a file if asked to, and print where the model differs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("--record", metavar="KUBECONFIG", help="of a disposable cluster")
    parser.add_argument("--only", default="", metavar="PATTERN", help="for the titles")
    asked = parser.parse_args()
    sessions = list(read_sessions(asked.file.read_text(encoding="utf-8")))

    def updated(session: Session) -> Session:
        return record(session, asked.record) if re.search(asked.only, session.title) else session

    if asked.record:
        with ThreadPoolExecutor(6) as pool:
            sessions = list(pool.map(updated, sessions))
        asked.file.write_text("\n".join(map(Session.text, sessions)), encoding="utf-8")
    for session in sessions:
        if re.search(asked.only, session.title) and (found := list(differences(session))):
            print(f"## {session.title}", *found, sep="\n")  # noqa: T201 (a command)


if __name__ == "__main__":
    main()
