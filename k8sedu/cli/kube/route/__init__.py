"""`k8sedu kube route FILE… --from pod/client --to http://web:80`: follow a request rule by rule,
and show what the client sees.

The files are manifests: YAML or JSON, a directory, or `-` for standard input. The command adds what
a cluster would add, such as addresses and the Pods of a Deployment. It also reads the output of
`iptables-save` from a real node and follows the request through these rules.

`input_files` reads the files, `request` sends the request, and `report` formats the result.
"""

import sys
from pathlib import Path
from typing import Any

import click

from k8sedu.cli import output
from k8sedu.cli.kube.inputs import validate_option
from k8sedu.cli.kube.route.input_files import RouteError, read
from k8sedu.cli.kube.route.report import as_data, as_text, unresolved_name_as_data
from k8sedu.cli.kube.route.request import MODES, Request, RouteOptions, request_of, tables_of
from k8sedu.cli.options import json_flag, language_option, seed_option
from k8sedu.kube.proxy.addressing import NoSuchNameError
from k8sedu.releases import KUBERNETES

__all__ = ["Request", "RouteError", "command"]


@click.command("route")
@click.argument(
    "files",
    nargs=-1,
    required=True,
    metavar="MANIFEST…",
    type=click.Path(exists=True, allow_dash=True, path_type=Path),
)
@click.option(
    "--from",
    "source",
    default="",
    help="The client: pod/NAME, pod/NAMESPACE/NAME, node/NAME, world, or an IP address.",
)
@click.option(
    "--to",
    "target",
    default="",
    help=(
        "The target, such as http://web:80, web.shop:http, udp://10.96.0.10:53, or a node's name"
        " and port."
    ),
)
@click.option(
    "--mode",
    type=click.Choice(MODES),
    default="iptables",
    show_default=True,
    help="The mode of kube-proxy.",
)
@click.option(
    "--node",
    default="",
    help="The node that receives a request from outside the cluster; by default, the first one.",
)
@click.option(
    "--network-policy",
    "policy",
    type=click.Choice(("enforced", "ignored")),
    default="enforced",
    show_default=True,
    help=(
        "Whether the network plugin enforces NetworkPolicies. Calico and Cilium do, Flannel does"
        " not."
    ),
)
@click.option(
    "--address",
    "addresses",
    multiple=True,
    metavar="IP/LENGTH",
    help="For a dump: an IP address of its node; can be repeated.",
)
@click.option(
    "--route",
    "routes",
    multiple=True,
    metavar="IP=INTERFACE",
    help="For a dump: the interface through which an address is reached.",
)
@click.option(
    "--via",
    default="",
    metavar="INTERFACE",
    help="The interface on which the request arrives, regardless of the client.",
)
@click.option(
    "--release",
    help=f"The Kubernetes release; trafficDistribution needs at least 1.31. [default: {KUBERNETES}]",
)
@click.option(
    "--count",
    type=click.IntRange(1, 60_000),
    default=1,
    show_default=True,
    help="Number of requests to send; responses are counted per endpoint.",
)
@seed_option
@click.option(
    "--explain", is_flag=True, help="Show every rule that was checked, and why it did not match."
)
@json_flag("Print JSON: outcome, endpoint, and every step of the request and the reply.")
@click.option(
    "--iptables-save",
    "as_dump",
    is_flag=True,
    help="Print the node's tables as iptables-save would, and exit.",
)
@language_option("Language of the explanation.", default="en")
@validate_option
def command(
    files: tuple[Path, ...],
    *,
    as_json: bool,
    as_dump: bool,
    language: str,
    validate: str,
    **values: Any,
) -> None:
    """Follow a request through a node: every chain, rule and address translation, there and back,
    and what the client sees.

    MANIFEST can also be the output of iptables-save from a node; the request then follows that
    node's rules. If its rules use ipsets, add the output of `ipset save` as a second file.

    The exit code is 0 if every request is answered. It is 1 if any request is not answered, or if
    the files do not contain enough information.

    With the rules of a node, give addresses instead of names:

        k8sedu kube route node.txt --from 10.244.1.9 --to 10.96.0.1:443 --address 192.168.10.11/24
    """
    options = RouteOptions(**values)
    inputs = read(files, validate=validate)
    _print_notes(inputs.notes)
    if as_dump:
        click.echo(tables_of(inputs, options), nl=False)
        return
    if not options.source or not options.target:
        raise click.UsageError(
            "specify the client and the target with --from and --to, or use --iptables-save."
        )
    try:
        request = request_of(inputs, options)
    except NoSuchNameError as error:
        if not as_json:
            raise
        output.write(output.format_as_json(unresolved_name_as_data(error)), "-")
        sys.exit(1)
    _print_notes(request.notes)
    outcomes = request.outcomes()
    if as_json:
        output.write(output.format_as_json(as_data(request, outcomes)), "-")
    else:
        click.echo("\n".join(as_text(request, outcomes, language)))
    sys.exit(0 if all(outcome.seen.client == "answered" for outcome in outcomes) else 1)


def _print_notes(notes: tuple[str, ...]) -> None:
    for note in notes:
        click.echo(note, err=True)
