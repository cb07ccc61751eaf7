"""`k8sedu kube serve`: a model cluster that the real kubectl, helm and client libraries can talk
to.
"""

import os
import secrets
import sys
import tempfile
import threading
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import click

from k8sedu.cli.options import data_option, listen_option
from k8sedu.cli.output import OutputOption
from k8sedu.cli.serving import LOOPBACK, run_typed_lines, stop_event
from k8sedu.errors import K8sEduError
from k8sedu.host.files import check_data_folder, write_whole
from k8sedu.host.operating_system import make_private_folder, restrict_to_owner
from k8sedu.kube.apiserver import cel
from k8sedu.kube.lab.served import add_film_page, environment_lines, write_config
from k8sedu.kube.lab.system_programs import install
from k8sedu.kube.rest.certificates import Authority, Key
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.etcd_port import etcd_port
from k8sedu.kube.sim.serving.node_ports import NodePorts
from k8sedu.kube.sim.serving.served import ServedCluster, new_key
from k8sedu.kube.sim.settings import Settings
from k8sedu.language import plural
from k8sedu.outputs.claims import Outputs
from k8sedu.outputs.kinds import DATA_KUBECONFIG, KUBECONFIG, RUN
from k8sedu.text.control_characters import escape_controls

MAX_SPEED = 1000
HELP = (
    "type: get pods, stop kube-scheduler, crash node-2, image web:2 crashes, requests, save FILE,"
    " quit"
)


@click.command("serve")
@listen_option("127.0.0.1:8001")
@click.option(
    "--speed",
    type=click.FloatRange(0.1, MAX_SPEED),
    default=1.0,
    show_default=True,
    help="Simulated seconds per real second.",
)
@click.option(
    "--nodes",
    type=click.IntRange(1, 100),
    default=3,
    show_default=True,
    help="Number of nodes.",
)
@click.option(
    "--seed",
    type=click.IntRange(0),
    default=0,
    show_default=True,
    help="Seed for all random choices.",
)
@data_option
@click.option(
    "--kubeconfig",
    cls=OutputOption,
    type=click.Path(dir_okay=False, path_type=Path),
    help="Where to write the kubeconfig; by default, a new file.",
)
@click.option(
    "--metrics/--no-metrics",
    default=True,
    show_default=True,
    help="Whether metrics-server is installed; `kubectl top` needs it.",
)
@click.option("--force", is_flag=True, help="Replace a kubeconfig that k8sedu did not write.")
def command(
    listen: tuple[str, int],
    speed: float,
    nodes: int,
    seed: int,
    data: Path | None,
    kubeconfig: Path | None,
    *,
    metrics: bool,
    force: bool = False,
) -> None:
    """Serve a model cluster to the real kubectl until Ctrl-C.

    The command writes a separate kubeconfig and never touches yours. In another terminal, run the
    printed "export KUBECONFIG=…", then "kubectl get nodes". Here you can type commands to the
    cluster: "stop kube-scheduler", "crash node-2", "start node-2", or any kubectl command.
    "requests" lists the HTTP requests since you last typed it. "save FILE" saves the session as a
    run that you can play and step through.
    """
    host, port = listen
    check_data_folder(data)
    if kubeconfig:
        kubeconfig = Outputs(force=force).claim(kubeconfig, KUBECONFIG)
    elif data:
        Outputs(force=force).claim(data / "kubeconfig", DATA_KUBECONFIG)
    # Without this, gRPC prints a line about its C++ source for each client that it refuses.
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")
    stopping = stop_event()
    if not host.startswith(LOOPBACK):
        click.echo(
            f"warning: other computers can reach {host}, and the token in the kubeconfig gives full"
            " access",
            err=True,
        )
    token = _load_or_store_secret(data, "token", secrets.token_urlsafe(24))
    authority_key = Key(
        int(_load_or_store_secret(data, "authority.key", f"{new_key().secret:x}"), 16)
    )
    store = PersistentStore(data)
    try:
        settings = Settings(nodes=nodes, system_objects=True)
        with (
            # etcd comes first, so that it stops after the cluster's last write.
            etcd_port(store.group) as etcd,
            ServedCluster(
                settings,
                seed=seed,
                speed=speed,
                host=host,
                port=port,
                token=token,
                store=store,
                metrics=metrics,
                authority=Authority(authority_key),
            ) as served,
        ):
            install(served, metrics=metrics)
            config_path = write_config(served, kubeconfig or _choose_kubeconfig_path(data))
            node_count = len(served.live.cluster.kubelets.on)  # a data folder brings its nodes back
            click.echo(
                f"listening on {served.url}, {plural(node_count, 'node')}"
                + (f", data in {data}" if data else "")
            )
            for line in environment_lines(config_path):
                click.echo(f"in another terminal: {line}")
            for line in etcd.etcdctl_lines():
                click.echo(f"to see its objects in etcd: {line}")
            click.echo(f"to watch it in a browser: {add_film_page(served)}\n{HELP}")
            if find_spec("celpy") is None:
                click.echo(f"note: {cel.MISSING}")
            sys.stdout.flush()
            NodePorts(served, host, click.echo)
            run_typed_lines(stopping, lambda line: _run_command(served, stopping, line))
            stopping.set()
    finally:
        store.stop()
    click.echo("stopped")


def _choose_kubeconfig_path(data: Path | None) -> Path:
    """Return a path in the data folder, or else in a new temporary folder."""
    folder = data or Path(tempfile.mkdtemp(prefix="k8sedu-"))
    return folder / "kubeconfig"


def _load_or_store_secret(data: Path | None, name: str, new_secret: str) -> str:
    """Return the new secret. With a data folder, return the secret that is stored there under this
    name, so that older kubeconfigs, certificates and tokens remain valid.
    """
    if data is None:
        return new_secret
    path = data / name
    if path.exists():
        restrict_to_owner(path)  # a copy of the folder may have lost its permissions
    else:
        make_private_folder(data)
        write_whole(path, f"{new_secret}\n", private=True)
    return path.read_text(encoding="utf-8").strip()


def _run_command(served: ServedCluster, stopping: threading.Event, line: str) -> None:
    """Run one typed line."""
    try:
        words = line.split()
        names = [word for word in words[1:] if word != "--force"]
        if words == ["quit"]:
            stopping.set()
        elif words[:1] == ["save"] and len(names) == 1:
            with Outputs(force="--force" in words) as outputs:
                served.trace().save(outputs.claim(Path(names[0]), RUN))
            click.echo(f"saved {names[0]}; try: k8sedu play {names[0]}")
        elif words == ["requests"]:
            _print_requests(served)
        elif words:
            _print_answer(served.do(line))
    except (K8sEduError, OSError) as error:
        click.echo(escape_controls(str(error)))
    sys.stdout.flush()


def _print_requests(served: ServedCluster) -> None:
    """Print the HTTP requests since the last call, for example those of a single kubectl
    command.
    """
    for _ in range(len(served.requests)):
        request = served.requests.popleft()
        click.echo(f"{request.client:12} {request.method:6} {request.path}  {request.status}")


def _print_answer(answer: Any) -> None:
    if answer is None:
        return
    lines = list(answer.lines)
    if answer.problem:
        lines.append(answer.problem)
    for text in lines:
        click.echo(
            escape_controls(text)
        )  # students choose what annotations, events and logs contain
