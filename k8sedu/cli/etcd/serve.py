"""`k8sedu etcd serve`: the model as an etcd that curl and etcd's Python client can talk to."""

import sys
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from k8sedu import releases
from k8sedu.cli.options import data_option, listen_option
from k8sedu.cli.serving import LOOPBACK, run_typed_lines, stop_event
from k8sedu.errors import K8sEduError
from k8sedu.etcd.disk.snapshot import ETCD, SnapshotPolicy
from k8sedu.etcd.serving.gateway import Gateway
from k8sedu.etcd.serving.live import SIZES, LiveGroup

HELP = "type: members, stop n1, start n1, quit"
STATES = {
    "become_leader": "{name} leads in term {term}",
    "stop": "{name} is stopped{why}",
    "start": "{name} runs",
}
"""Member event → the message to print."""


@click.command("serve")
@listen_option("127.0.0.1:2379")
@click.option(
    "--members",
    type=click.Choice([str(size) for size in SIZES]),
    default="1",
    show_default=True,
    help="Number of members.",
)
@data_option
@click.option(
    "--release",
    help=f"The etcd release to imitate. By default, that of the stored data, or {releases.ETCD}.",
)
@click.option(
    "--snapshot-count",
    type=click.IntRange(1),
    default=ETCD.snapshot_count,
    show_default=True,
    help="Take a snapshot after this many requests.",
)
def command(
    listen: tuple[str, int],
    members: str,
    data: Path | None,
    release: str | None,
    snapshot_count: int,
) -> None:
    """Serve the model over gRPC and etcd's v3 JSON gateway until Ctrl-C.

    Try: curl --noproxy '*' -d '{"key": "YQ==", "value": "MQ=="}' http://127.0.0.1:2379/v3/kv/put

    With several members, the store is replicated with Raft, and you control the members by typing
    commands: "stop n1" stops a member like kill -9, "start n1" restarts it from its disk, "members"
    shows the state of each. The same works over HTTP: POST /k8sedu/n1/stop and /k8sedu/n1/start,
    GET /k8sedu/members. The leader answers requests. To send one to member n2, use the path
    /k8sedu/n2/v3/...
    """
    host, port = listen
    stopped = stop_event()
    if not host.startswith(LOOPBACK):
        click.echo(
            f"warning: other computers can reach {host}, and this server requires no"
            " authentication",
            err=True,
        )
    size = int(members)
    policy = SnapshotPolicy(snapshot_count=snapshot_count)
    is_ready = threading.Event()

    def on_event(name: str, kind: str, detail: dict[str, Any]) -> None:
        if size > 1 and is_ready.is_set() and not stopped.is_set():
            _print_event(name, kind, detail)

    with (
        LiveGroup(size, folder=data, release=release, policy=policy, told=on_event) as live,
        Gateway(live, host=host, port=port) as gateway,
    ):
        storage = data or "memory"
        click.echo(f"listening on {gateway.url}, data in {storage}{_describe_members(live)}")
        sys.stdout.flush()
        is_ready.set()
        run_typed_lines(stopped, lambda line: _run_command(live, stopped, line.split()))
        stopped.set()
    click.echo("stopped")


def _describe_members(live: LiveGroup) -> str:
    names = list(live.group.disks)
    leader = live.group.leader()
    if len(names) <= 1:
        return ""
    leader_note = f", {leader.name} leads" if leader else ""
    return f", members {' '.join(names)}{leader_note}\n{HELP}"


def _print_event(name: str, kind: str, detail: dict[str, Any]) -> None:
    if kind in STATES:
        reason = f": {detail['why']}" if detail.get("why") else ""
        with suppress(OSError):  # the output is closed; the members keep running
            click.echo(STATES[kind].format(name=name, **{**detail, "why": reason}))
            sys.stdout.flush()


# -- typed lines -----------------------------------------------------------------------------------


def _run_command(live: LiveGroup, stopped: threading.Event, words: list[str]) -> None:
    """Run one typed line."""
    try:
        match words:
            case []:
                pass
            case ["stop", name]:
                live.stop_member(name)
            case ["start", name]:
                live.start_member(name)
            case ["members"]:
                click.echo("\n".join(_format_member(member) for member in live.standings()))
            case ["quit"]:
                stopped.set()
            case _:
                click.echo(HELP)
    except (K8sEduError, OSError) as error:
        click.echo(str(error))
    sys.stdout.flush()


def _format_member(member: dict[str, Any]) -> str:
    if member["status"] == "stopped":
        return f"{member['name']}  stopped {member['why']}".rstrip()
    return (
        "{name}  {role:<13} term {term:<4} log {last_index:<7} committed {commit_index:<7} revision"
        " {revision}".format(**member)
    )
