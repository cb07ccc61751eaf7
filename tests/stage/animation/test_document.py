import pytest

from k8sedu.stage import Document, DocumentError, Frame, Scene
from k8sedu.stage.animation.document import LazyFrames

EMPTY = Scene(shapes=())


def test_a_film_has_frames_in_order_of_time() -> None:
    """A film without frames, or with decreasing times, is rejected with the position."""
    with pytest.raises(DocumentError, match="no frames"):
        Document(title="x", frames=())
    with pytest.raises(DocumentError, match="frame 1 is at 3"):
        Document(title="x", frames=(Frame(5, "a", "", EMPTY), Frame(3, "b", "", EMPTY)))


def test_the_paper_keeps_its_size() -> None:
    """All scenes of a film have the same size, so nothing jumps."""
    with pytest.raises(DocumentError, match="has the size"):
        Document(
            title="x",
            frames=(Frame(0, "a", "", EMPTY), Frame(1, "b", "", Scene(shapes=(), height=10))),
        )


def test_the_frame_at_an_instant_is_the_last_one_not_after_it() -> None:
    """If several frames have the same time, the last one counts."""
    film = Document(
        title="x",
        frames=tuple(Frame(time, str(i), "", EMPTY) for i, time in enumerate((0, 5, 5, 9))),
    )
    assert [film.frame_at(time).kind for time in (0, 4, 5, 8, 99)] == ["0", "0", "2", "2", "3"]


def test_lazy_frames_are_checked_when_they_are_drawn() -> None:
    """They equal the tuple of their frames, and follow the same rules."""
    frames = tuple(Frame(time_us, "", "", Scene(shapes=())) for time_us in (0, 5))
    assert Document(title="", frames=LazyFrames(2, lambda: frames)).frames == frames
    backwards = Document(title="", frames=LazyFrames(2, lambda: reversed(frames)))
    assert len(backwards.frames) == 2
    with pytest.raises(DocumentError, match="frame 1 is at 0 µs"):
        backwards.frame_at(0)


def test_changed_scenes_are_drawn_as_late_as_the_old_ones() -> None:
    """The end of the film is known without drawing it."""
    frames, drawn = tuple(Frame(time_us, "", "", EMPTY) for time_us in (0, 5)), list[int]()

    def numbered(number: int, scene: Scene) -> Scene:
        drawn.append(number)
        return Scene(shapes=scene.shapes, caption=str(number))

    film = Document(title="", frames=LazyFrames(2, lambda: frames, 5)).with_scenes(numbered)
    assert (film.last_us, drawn) == (5, [])
    assert [frame.scene.caption for frame in film.frames] == ["0", "1"]
    assert film.frames == Document(title="", frames=frames).with_scenes(numbered).frames
