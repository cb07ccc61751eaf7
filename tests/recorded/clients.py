"""Run the real kubectl, helm and etcdctl with a served cluster, as with a real one."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from support.needs import path_of

from k8sedu.kube.sim.serving.served import ServedCluster
from recorded.canonical import Canon

TOO_LONG_S = 100
TIMED_OUT = 124
"""The exit status of a command that `timeout` has stopped."""
KEEP_NODES = frozenset(("daemonset", "nodes", "drain", "taint-evict"))
"""Scenarios in which the names of nodes matter."""


class Step(NamedTuple):
    """A command, its output here, and its recorded output: standard output, standard error and exit
    status.
    """

    line: str
    here: tuple[str, str, int]
    there: tuple[str, str, int]


class Shell:
    """A shell in an empty folder, with one version of kubectl and an empty home folder.

    Args:
        served: the cluster that kubectl uses.
        folder: an empty one.
        version: of kubectl.
        address: of the API server, with a token if it wants one.
    """

    def __init__(
        self, served: ServedCluster, folder: Path, version: str, *, address: str = ""
    ) -> None:
        self.work, home, programs = folder / "work", folder / "home", folder / "bin"
        for place in (self.work, home / ".kube", programs):
            place.mkdir(parents=True)
        self._programs = programs
        kubectl = "kubectl-1.20" if version == "1.20" else "kubectl"
        (programs / "kubectl").symlink_to(path_of(kubectl))
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "k8sedu",
            "clusters": [{"name": "k8sedu", "cluster": {"server": address or served.url}}],
            "users": [{"name": "admin", "user": {}}],
            "contexts": [{"name": "k8sedu", "context": {"cluster": "k8sedu", "user": "admin"}}],
        }
        (home / ".kube" / "config").write_text(json.dumps(config))
        self.environment = {
            "PATH": f"{programs}:{os.environ['PATH']}",
            "HOME": str(home),
            "SERVER": served.url,
            "TZ": "UTC",
        }

    def add_helm(self) -> None:
        """Put the real helm on the PATH."""
        (self._programs / "helm").symlink_to(path_of("helm"))

    def write(self, files: dict[str, str]) -> None:
        """Write files into the working folder."""
        for name, text in files.items():
            (self.work / name).parent.mkdir(parents=True, exist_ok=True)
            (self.work / name).write_text(text, encoding="utf-8")

    def files(self) -> dict[str, str]:
        """Return the files in the working folder, by their names."""
        found = (path for path in self.work.iterdir() if path.is_file())
        return {path.name: path.read_text(encoding="utf-8", errors="replace") for path in found}

    def run(self, line: str) -> tuple[str, str, int]:
        """Run a command and wait for its end."""
        try:
            done = subprocess.run(
                ["bash", "-c", line],
                cwd=self.work,
                env=self.environment,
                capture_output=True,
                text=True,
                timeout=TOO_LONG_S,
                check=False,
            )
        except subprocess.TimeoutExpired:
            return "", "", TIMED_OUT
        return done.stdout, done.stderr, done.returncode


def command_of(recorded: dict[str, Any]) -> str:
    """Return the command of a step. An editor that stayed open in the recording is stopped soon."""
    line: str = recorded["run"]
    if line.startswith("kubectl edit ") and recorded.get("exit") == TIMED_OUT:
        return f"KUBE_EDITOR='tail -n 0 -f' timeout 2 {line}"
    return line


def replay(path: Path, served: ServedCluster, folder: Path) -> Iterator[Step]:
    """Run the commands of a transcript one after the other, and yield those to compare."""
    shell = Shell(served, folder, "1.20" if path.stem.endswith("-1.20") else "1.35")
    shell.add_helm()
    names = {served.url.removeprefix("http://"): "<server>", str(shell.work): "<dir>"}
    if "kubernetes  ClusterIP" not in path.read_text(encoding="utf-8"):
        shell.run(
            "kubectl delete service kubernetes"
        )  # these commands used their own namespace, which has no such Service
    canon = Canon(keeps_nodes=path.stem in KEEP_NODES, names=names)
    for recorded in map(json.loads, path.read_text(encoding="utf-8").splitlines()):
        shell.write(recorded.get("files", {}))
        line = recorded["run"]
        if variable := re.fullmatch(r"(\w+)=\$\((.*)\)", line, re.DOTALL):
            shell.environment[variable[1]] = shell.run(variable[2])[0].strip("\n")
            continue
        out, problem, code = shell.run(command_of(recorded))
        here = (
            canon(out, is_watch=bool(re.search(r" -w|--watch", line))).rstrip("\n"),
            canon(problem).rstrip("\n"),
            code,
        )
        if recorded.get("compare", True) and "stdout" in recorded:
            yield Step(line, here, _there(recorded))


def _there(recorded: dict[str, Any]) -> tuple[str, str, int]:
    return recorded["stdout"].rstrip("\n"), recorded["stderr"].rstrip("\n"), recorded["exit"]
