"""A continued film keeps what lies before the fork, and takes the rest from the new film."""

from k8sedu.stage import Band, Document, Frame, Jump, Mark, Scene
from k8sedu.stage.animation.splice import beginning_of, count_shared_frames, splice_films


def film(*times, **more):
    """Return a film with frames at these times."""
    return Document(title="", frames=[Frame(t, "", "", Scene(shapes=())) for t in times], **more)


FIRST = film(
    0,
    10,
    20,
    30,
    bands=(Band(0, 25, "term 1", "blue"), Band(25, 40, "term 2", "orange")),
    marks=(Mark(10, "cross", "crash"), Mark(25, "crown", "n2")),
    jumps=(Jump("fault", (1, 3)),),
)


def test_marks_bands_and_jumps_of_the_dropped_future_go():
    """A band that lasts through the fork stays one band, and steps are renumbered."""
    rest = film(
        15,
        50,
        bands=(Band(15, 45, "term 1", "blue"), Band(45, 60, "term 2", "orange")),
        marks=(Mark(45, "crown", "n3"),),
        jumps=(Jump("fault", (0,)),),
        until=1,
    )
    joined = splice_films(FIRST, rest, kept=2)
    assert [band[:3] for band in joined.bands] == [(0, 45, "term 1"), (45, 60, "term 2")]
    assert [mark.label for mark in joined.marks] == ["crash", "n3"]
    assert joined.jumps[0].steps == (1, 2)
    assert joined.frames[joined.until].time_us == joined.frames[-1].time_us == 50


def test_two_forks_share_the_frames_before_the_earlier_one():
    """So an undo sends only the frames that differ."""
    second = splice_films(FIRST, film(25, 35), kept=3)
    third = splice_films(second, film(30), kept=4)
    assert count_shared_frames(third.frames, FIRST.frames) == 3
    assert count_shared_frames(third.frames, second.frames) == 4
    assert count_shared_frames(third.frames, film(0, 10).frames) == 0


def test_the_beginning_gives_nothing_away():
    """No frame, mark or band tells what comes after the time."""
    start = beginning_of(FIRST, 12)
    assert (len(start.frames), start.last_us) == (2, 12)
    assert [mark.label for mark in start.marks] == ["crash"]
    assert [band[:3] for band in start.bands] == [(0, 12, "term 1")]
