"""Every client has a figure in each form of the picture."""

import pytest
from support.picture_laws import said

from k8sedu import Say, raft


@pytest.mark.parametrize(
    ("size", "clients", "labels"),
    [(3, 2, {"c1", "c2"}), (5, 2, {"c1", "c2"}), (3, 6, {"c1", "c2", "× 4"})],
)
def test_clients_have_their_own_figures(size, clients, labels):
    """Only those without room share a figure."""
    run = raft.simulate("at 0 timeout n1", size=size, clients=clients, duration="200ms")
    talk = run.walkthrough([Say("The clients write.", at="end", show="servers, logs")])
    for film in (run.play().film, talk.film):
        for frame in (film.frames[-1], film.phone[-1], film.lecture.frames[-1]):
            assert labels <= set(said(frame).values())
