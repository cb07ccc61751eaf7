"""Tests for `k8sedu kube run`: the function of a student works on a model cluster over HTTP, and on
a real control plane.
"""

import gc
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from recorded.control_plane import ControlPlane

from k8sedu.cli import main
from k8sedu.cli.kube.run.connection import Connection, path_of, read
from k8sedu.cli.kube.run.definition import ensure_definition
from k8sedu.cli.kube.run.kinds import Kinds
from k8sedu.cli.kube.run.runner import HINT, Runner
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.lab.served import write_config
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

pytest.importorskip("kubernetes")
pytestmark = pytest.mark.filterwarnings("ignore::ResourceWarning", "ignore:Unverified HTTPS")
"""The client relies on the garbage collector to close its sockets. The real control plane has a
certificate that it has signed itself; the command hides that warning, but pytest shows it again.
"""

FOLDER = Path(__file__).parents[1] / "kube" / "custom_controllers"
DEFINITION = FOLDER / "shop.yaml"
PODS = ("neighbour", "panics", "twice")
SHOP = {"size": 2, "version": "1", "backupEverySeconds": 3600}


@pytest.fixture(autouse=True)
def _collected() -> Iterator[None]:
    yield
    gc.collect()


class Lab:
    """A cluster, and what a person does with it."""

    def __init__(self, kubeconfig: Path, served: ServedCluster | None = None) -> None:
        self.served = served
        self.kubeconfig, self.connection = kubeconfig, Connection(kubeconfig)
        self.kinds = Kinds(self.connection)

    def create(self, kind: str, name: str, namespace: str = "", **fields: Any) -> None:
        """Create an object."""
        metadata = {"name": name, "namespace": namespace}
        self.connection.create(read(self.kinds.find(kind), {"metadata": metadata, **fields}))

    def change(self, namespace: str, **spec: Any) -> None:
        """Change the spec of the Shop in a namespace."""
        path = path_of(self.kinds.find("Shop"), namespace, "web")
        self.connection.ask("PATCH", path, {"spec": spec}, content_type=MERGE)

    def get(self, kind: str, namespace: str, name: str = "web") -> Any:
        """Return an object, or an empty dict."""
        try:
            cls = self.kinds.find(kind)
            return self.connection.get(cls, name, namespace=namespace).document()
        except NotFoundError:
            return {}

    def delete(self, kind: str, namespace: str, name: str = "web") -> None:
        """Delete an object."""
        self.connection.delete(self.kinds.find(kind), name, namespace=namespace)

    def names(self, kind: str, namespace: str) -> list[str]:
        """Return the names of the objects that are not being deleted."""
        items = self.connection.list(self.kinds.find(kind), namespace=namespace).items
        return [item.name for item in items if not item.metadata.deletion_timestamp]


MERGE = "application/merge-patch+json"


@pytest.fixture(
    scope="module",
    params=["model", pytest.param("real", marks=pytest.mark.needs("etcd", "kube-apiserver"))],
)
def lab(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Return a model cluster that is served over HTTP, and then a real control plane."""
    folder = tmp_path_factory.mktemp(request.param)
    if request.param == "real":
        with ControlPlane(folder) as plane:
            yield Lab(plane.kubeconfig)
        return
    settings = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)
    with ServedCluster(settings, speed=5) as served:
        yield Lab(write_config(served, folder / "kubeconfig"), served)


class Running:
    """Controllers that run in threads, each in a namespace of its own, and their lines."""

    def __init__(self, lab: Lab, files: Iterable[Path]) -> None:
        self.lab, self.lines = lab, dict[str, list[str]]()
        self.runners: list[Runner] = []
        self.number = len(lab.names("Namespace", ""))
        """Makes the names of the namespaces unique, because the tests share their cluster."""
        for file in files:
            controller = Controller.load(file, definition=DEFINITION)
            ensure_definition(lab.connection, controller, DEFINITION, may_apply=True)
            namespace = f"{file.parent.name}{self.number}-{file.stem}"
            lab.create("Namespace", namespace)
            lines = self.lines[namespace] = []
            connection = Connection(lab.kubeconfig)
            self.runners.append(
                Runner(controller, connection, namespace=namespace, say=lines.append)
            )
        self.threads = [threading.Thread(target=runner.run) for runner in self.runners]

    def __enter__(self) -> Running:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        for runner in self.runners:
            runner.stop()
        for thread in self.threads:
            thread.join(300)
            assert not thread.is_alive()

    def reach(self, promises: Mapping[str, Callable[[Lab, str], Any]]) -> None:
        """Wait until the promise of each controller is true in its namespace."""
        until_s = time.monotonic() + 60
        for namespace, lines in self.lines.items():
            promise = promises[namespace.partition("-")[2]]
            while not promise(self.lab, namespace):
                assert time.monotonic() < until_s, "\n".join((namespace, *lines))
                time.sleep(0.02)


def _pods(number: int) -> Callable[[Lab, str], bool]:
    return lambda lab, place: len(lab.names("Pod", place)) == number


def _label(version: str) -> Callable[[Lab, str], bool]:
    return lambda lab, place: (
        lab.get("Shop", place)["metadata"].get("labels") == {"version": version}
    )


CREATED: Mapping[str, Callable[[Lab, str], Any]] = {
    "endless": lambda lab, place: lab.get("Shop", place).get("status", {}).get("pods") == 0,
    "forgets": lambda lab, place: len(lab.names("Job", place)) == 1,
    "half": lambda lab, place: lab.get("Secret", place) and lab.get("Deployment", place),
    "neighbour": _pods(2),
    "overwrites": _label("1"),
    "panics": _pods(2),
    "stuck": lambda lab, place: lab.get("ConfigMap", place, "web-data"),
    "twice": _pods(2),
}
"""Name of a controller → what is true some time after a Shop `web` was created."""
CHANGED = {**CREATED, "overwrites": _label("2"), **dict.fromkeys(PODS, _pods(1))}
"""The same after its size and version have changed."""


FEW = ("right/overwrites.py", "right/stuck.py", "right/twice.py")


@pytest.mark.parametrize(
    "files",
    [FEW, pytest.param(("right/*.py", "wrong/*.py"), marks=pytest.mark.nightly)],
    ids=["few", "all"],
)
def test_controllers_keep_their_promises(lab: Lab, files: tuple[str, ...]) -> None:
    """Each controller does its work if nothing disturbs it: after a Shop was created, changed and
    deleted.
    """
    with Running(lab, [path for file in files for path in sorted(FOLDER.glob(file))]) as running:
        for namespace in running.lines:
            lab.create("Shop", "web", namespace, spec=SHOP)
        running.reach(CREATED)
        for namespace in running.lines:
            lab.change(namespace, size=1, version="2")
        running.reach(CHANGED)
        for namespace in running.lines:
            lab.delete("Shop", namespace)
        running.reach(dict.fromkeys(CREATED, lambda lab, place: not lab.get("Shop", place)))
    if files != FEW:
        assert running.lines[f"right{running.number}-endless"][-1].endswith(": nothing to do")
        assert HINT in "\n".join(running.lines[f"wrong{running.number}-endless"])


def test_the_command_survives_an_interruption(lab: Lab) -> None:
    """While the API server is stopped, it says so once. Then it continues, even if its last version
    is too old for a watch.
    """
    if lab.served is None:
        pytest.skip("a line of a scenario stops only the API server of a model")
    with Running(lab, [FOLDER / "wrong" / "neighbour.py"]) as running:
        (place, lines), *_ = running.lines.items()
        lab.create("Shop", "web", place, spec=SHOP)
        running.reach(CREATED)
        lab.served.do("stop kube-apiserver")
        running.reach({"neighbour": lambda *_: "trying again" in str(lines)})
        lab.served.do("start kube-apiserver")
        for server in lab.served.live.cluster.api_servers.running.values():
            server.compact()
        running.reach({"neighbour": lambda *_: "is responding again" in str(lines)})
        lab.change(place, size=1)
        running.reach(CHANGED)
    assert str(lines).count("trying again") == 1


def run(*words: object) -> tuple[int, str]:
    """Run the command, and return its exit code and what it prints."""
    done = CliRunner().invoke(main, ["kube", "run", *map(str, words)])
    return done.exit_code, done.output


def test_a_missing_definition_leads_to_the_command(tmp_path: Path) -> None:
    """If the cluster does not know the kind, one sentence says what to do."""
    settings = Settings(nodes=1, etcd_members=0)
    with ServedCluster(settings) as served:
        kubeconfig = write_config(served, tmp_path / "kubeconfig")
        file = FOLDER / "right" / "twice.py"
        code, said = run(file, "--definition", DEFINITION, "--kubeconfig", kubeconfig)
    assert (code, said) == (
        1,
        f"Error: the cluster has no kind 'Shop' yet; run `kubectl apply -f {DEFINITION}`,"
        " or add --apply to this command\n",
    )


def test_a_missing_package_is_named(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Without the package `kubernetes`, one sentence says how to install it."""
    monkeypatch.setitem(sys.modules, "kubernetes", None)
    file = FOLDER / "right" / "twice.py"
    code, said = run(file, "--definition", DEFINITION)
    assert code == 1
    assert said.startswith("Error: this command needs the package `kubernetes`")
    assert said.endswith(f"run: {install_hint_for_extra('controller')}\n")


def test_a_wrong_kubeconfig_is_refused(tmp_path: Path) -> None:
    """A file that is not a kubeconfig leads to one sentence."""
    (tmp_path / "config").write_text("kind: Config\n")
    file = FOLDER / "right" / "twice.py"
    code, said = run(file, "--definition", DEFINITION, "--kubeconfig", tmp_path / "config")
    assert code == 1
    assert said.startswith("Error: the kubeconfig does not lead to a cluster (")
    assert "Traceback" not in said
