"""The figure of the guide to protocols."""

from k8sedu import protocol
from k8sedu.protocol.examples import lock
from k8sedu.publishing.figures import Draw, add_svg_title


def stale_write() -> str:
    """Draw the run that the search finds for a lock without fencing tokens."""
    player = protocol.play(protocol.explore(lock.system(fencing=False)))
    return player.still(len(player.film.frames) - 1, language="en")


FIGURES: dict[str, Draw] = {
    "protocol-stale-write.svg": add_svg_title(
        "A client writes after its lease has expired", stale_write
    ),
}
