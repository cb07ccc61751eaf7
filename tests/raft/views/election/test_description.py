"""Raft's picture and charts in words. `tests/pictures/test_raft_laws.py` has the general laws."""

import re

import matplotlib.pyplot as plt
import pytest
from matplotlib.text import Text
from support.description_laws import check_hidden_words
from support.picture_laws import said
from support.sentence_laws import read_rows

from k8sedu import raft
from k8sedu.raft.views.election.film import film as raft_film
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.plots.ordinary_axes import title_of
from k8sedu.stage.scenes.descriptions import join_rows


@pytest.fixture(scope="module")
def run():
    script = [
        "at 0 timeout n1",
        "at 40 request max_connections=1",
        "at 170 partition n1 n2 | n3",
        "at 180 request max_connections=2",
    ]
    yield raft.simulate(script, size=3, duration="280ms")
    plt.close("all")


def test_hidden_parts_are_not_described(run):
    """Each value stands with its server, and nothing tells of terms, votes or the partition."""
    scene = run.play(parts="servers", shows_values=True).film.frames[-1].scene
    assert read_rows(scene) == {
        "n1": ["leader", "stores max_connections=2"],
        "n2": ["follower", "stores max_connections=2"],
        "n3": ["follower", "stores max_connections=1"],
    }


def test_the_timeline_does_not_tell_the_future(run):
    """All frames share the lanes, of which the playhead has uncovered only a part."""
    for frame in raft_film(run).frames:
        text = join_rows(frame.scene.description).en
        assert ("partition" in text) == (frame.time_us >= 170_000)


def test_a_headline_has_the_whole_value(run):
    """The box in the log is too small for it."""
    assert raft_film(run).frames[-1].scene.title.en == "n1 commits max_connections=2"


@pytest.mark.parametrize(
    ("view", "expected"),
    [
        ("election", r"n1: candidate in term 1 from 0 ms.*leader in term 1 .* to 280 ms"),
        ("terms", r"n3’s term: 0 at 0 ms, 1 at"),
        ("commits", r"n3’s commit index: [^:]*2 at [\d.]+ ms\. "),
        ("messages", r"heartbeat from n1 to n3: 3 sent, 1 lost"),
    ],
)
def test_a_chart_describes_its_lanes_and_faults(run, view, expected):
    """Each chart says what its own lines show."""
    text = read_description(run.plot(view))
    assert re.search(expected, text), text
    assert "n1 n2 | n3 at 170 ms" in text


def test_a_title_names_no_hidden_lane(run):
    """This holds for a chart of some servers, and for a group too large for all lanes."""
    assert "n1" not in title_of(run.plot(only="n2 n3"))
    crowd = raft.simulate("at 0 timeout n12; at 60 crash n13", size=13, duration="1.6s")
    last = raft_film(crowd).frames[-1]
    assert "n13" in last.scene.title.en
    assert "switch/n13/name" in said(last)
    assert read_rows(last.scene)["5 other servers"] == ["follower"]


def test_the_timeline_follows_the_parts_and_the_clock(run):
    """Each event has a row, which goes with its part."""
    film = raft_film(run)
    words = {
        "votes": r"[Vv]ote[sd] for",
        "terms": r"term \d begins|, term \d",
        "timers": "timer set to",
    }
    check_hidden_words(film, words)
    times = re.findall(r"At ([\d.]+) ms", join_rows(film.frames[-1].scene.description).en)
    assert len(times) > 5
    assert times == sorted(times, key=float)


def test_faults_are_named_in_words():
    """Message loss is described while it lasts, and each chart explains a brief crash."""
    script = "at 10 loss 0.2 until 250; at 20 clock_drift n2 100000; at 30 crash n3 until 32"
    run = raft.simulate(script, size=3, duration="300ms")
    for frame in raft_film(run).frames:
        is_lossy = read_rows(frame.scene).get("Message delivery") == ["20% are lost"]
        assert is_lossy == (10_000 <= frame.time_us < 250_000)
    for view in ("messages", "commits"):
        figure = run.plot(view, language="zh").figure
        texts = {text.get_text() for text in figure.findobj(Text)}
        plt.close(figure)
        assert {"丢包 20%", "n2 的时钟漂移（+10%）", "已停止"} <= texts


def test_the_refusals_of_an_outdated_candidate_are_described():
    """The ring puts crosses on them, although the tally has only the two highest terms."""
    script = """
        at 0 block n1 to n3; at 0 block n2 to n1
        at 0 timeout n1; at 20 timeout n1; at 40 timeout n1; at 50 timeout n3
    """
    frames = raft_film(raft.simulate(script, size=3, duration="70ms")).frames
    elections = [read_rows(frame.scene).get("Current election") for frame in frames]
    assert ["last called by n3", "refused by n1 and n2"] in elections
