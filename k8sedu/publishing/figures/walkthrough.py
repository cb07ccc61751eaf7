"""The figure of docs/guides/walkthroughs.md, which shows the first example on that page."""

from k8sedu import Say, raft
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.export.formats import FORMATS, export_to_bytes
from k8sedu.stage.export.options import Options

SENTENCES = (
    Say("Three servers keep the same data. One is the **leader**.", at="250ms", show="servers"),
    Say("It sends **heartbeats**.", at="330ms", show="messages"),
    Say("Each heartbeat resets a timer.", show="timers", focus="n2"),
    Say("The leader crashes.", at="crash"),
    Say(
        "{actor}'s timer expires first, so it asks for votes.", at="become_candidate", show="votes"
    ),
)


def export_election() -> str:
    """Export the walkthrough as an animated SVG."""
    run = raft.simulate("at 0ms timeout n1; at 350ms crash n1", size=3)
    options = Options(language="en", theme="light", width=680)
    return export_to_bytes(run.walkthrough(SENTENCES).film, FORMATS[".svg"], options).decode()


FIGURES: dict[str, Draw] = {
    "guide-walkthrough.svg": add_svg_title(
        "Raft: an election, one sentence at a time", export_election
    )
}
