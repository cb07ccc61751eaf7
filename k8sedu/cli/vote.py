"""`k8sedu vote QUESTION CHOICE CHOICE…`: let a class vote by phone and show the result on the
projector.
"""

import webbrowser
from typing import TYPE_CHECKING

import click

from k8sedu.cli.options import language_option, listen_option, no_open_option
from k8sedu.cli.serving import LOOPBACK, run_typed_lines, stop_event

if TYPE_CHECKING:
    from k8sedu.publishing.website.voting import Voting

HOW_TO_SHOW = 'The result is hidden until you click the button on its page, or type "show" here.'


@click.command("vote")
@click.argument("question")
@click.argument("choices", nargs=-1, required=True, metavar="CHOICE CHOICE…")
@listen_option(
    "127.0.0.1:0",
    "This computer's address in the local network; without it, only this computer can vote.",
    example="192.168.1.20:8000",
)
@language_option("Language of the pages.")
@no_open_option
def command(
    question: str,
    choices: tuple[str, ...],
    listen: tuple[str, int],
    language: str | None,
    no_open: bool,
) -> None:
    """Let a class vote by phone until Ctrl-C.

    The result is hidden until you click the button on the page that opens, or type "show" here.
    """
    from k8sedu.publishing.website.voting import Poll, Voting

    host, port = listen
    stopped = stop_event()
    with Voting(Poll(question, choices), host=host, port=port, language=language) as voting:
        click.echo(
            f"vote at {voting.phone_url}, see the result at"
            f" {voting.phone_url}/result?key={voting.key}"
        )
        click.echo(
            "Only this computer can reach it."
            if host.startswith(LOOPBACK)
            else "Every device in this network can reach the page."
        )
        click.echo(HOW_TO_SHOW, err=True)
        if not no_open:
            webbrowser.open(voting.lecturer_url)
        run_typed_lines(stopped, lambda line: _handle_typed_line(voting, line))
    click.echo("\n".join(f"{count:5}  {choice}" for choice, count in voting.counts().items()))


def _handle_typed_line(voting: Voting, line: str) -> None:
    """Show the result if the line says so. A stray Enter must not show it."""
    if line.strip().lower() == "show":
        voting.show()
    click.echo("The result is shown." if voting.is_shown else HOW_TO_SHOW, err=True)
