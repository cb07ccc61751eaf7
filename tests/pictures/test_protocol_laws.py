"""The diagram of a protocol shows the user's lines, names, leaders and undelivered messages."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.picture_laws import broken, said, shown
from support.run_laws import check_labels, check_lines, check_pauses, check_total, slides_of
from support.user_scripts import SERVERS, examples, scripts

from k8sedu import protocol
from k8sedu.course.failover import leaders
from k8sedu.protocol.examples import bully, two_phase
from k8sedu.protocol.faults import FAULTS
from k8sedu.protocol.views.film import film as protocol_film


@pytest.mark.parametrize("family", range(len(SERVERS)))
@examples(1)
@given(data=st.data())
def test_any_script_is_shown_with_its_leaders(family, data):
    """Together, the families use every kind of fault. Each lifeline is under its card."""
    names = SERVERS[family][: 3 + family % 3]
    words = {
        "node": names,
        "groups": [names[0], " ".join(names[1:])],
        "number": ["1", "4"],
        "ratio": ["0.3"],
        "switch": ["on"],
        "name": ["election", "coordinator"],
        "timer": ["silence"],
        "time": ["80", "120"],
        "ppm": ["50000"],
    }
    kinds = list(FAULTS)[family :: len(SERVERS)]
    lines = data.draw(scripts(FAULTS, words, range(0, 450, 50), including=kinds))
    nodes = {name: bully.Member(names[:at], names[at + 1 :]) for at, name in enumerate(names)}
    run = protocol.simulate(protocol.System(nodes), faults=lines, duration_ms=450)
    film = protocol_film(run)
    check_lines(film, [(1000 * int(line.split()[1]), "") for line in lines])
    check_total(film, "becomes the leader", len(leaders(run)))
    check_pauses(film)
    check_labels(film, r"node/([^/]+)/name")
    assert broken(film, most=2, lines=2) == []
    for shapes in map(shown, (film.frames[-1], film.lecture.frames[-1])):
        for name in names:
            offset = shapes[f"lane/{name}/0"].x1 - shapes[f"node/{name}"].x
            assert 0 < offset < shapes[f"node/{name}/box"].w


def test_a_message_is_in_flight_until_the_calm_phase_loses_it():
    """The diagram and the slides name the message that blocks the run."""
    nodes = {"coordinator": two_phase.Coordinator(["p1"]), "p1": two_phase.Participant()}
    result = protocol.search(protocol.System(nodes, eventually=[two_phase.all_decide]))
    film = protocol.play(result).film
    calm = [frame.kind for frame in film.frames].index("calm")
    for frame, fate in ((film.frames[calm - 1], "in flight"), (film.frames[-1], "lost")):
        assert any(
            text.startswith("decision") and text.endswith(fate) for text in said(frame).values()
        )
    assert "decision from coordinator to p1" in str(slides_of(film))
