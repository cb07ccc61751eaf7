"""Every server shows its term in each form of the picture."""

import re

import pytest
from support.picture_laws import said

from k8sedu import raft

SCRIPT = "at 0 timeout n1; at 40ms crash n2; at 60ms timeout n3"


@pytest.mark.parametrize(("size", "shows_values"), [(3, True), (5, False), (7, False)])
@pytest.mark.parametrize("clients", [0, 2])
def test_every_server_shows_its_term(size, shows_values, clients):
    """This includes a follower with a countdown, a server with a note, and a crashed one."""
    run = raft.simulate(SCRIPT, size=size, clients=clients, duration="200ms")
    film = run.play(parts="servers, terms", shows_values=shows_values).film
    for frame in (film.frames[-1], film.phone[-1], film.lecture.frames[-1]):
        terms = {
            shape_id.split("/")[1]: int(match[1])
            for shape_id, text in said(frame).items()
            if (match := re.search(r"(?:term |^t)(\d+)$", text))
        }
        assert terms == {name: node.term for name, node in run[-1].frame.nodes.items()}
