"""A log on a slide shows which entries were acknowledged."""

from support.picture_laws import broken, said

from k8sedu import etcd
from k8sedu.stage.scenes.motion import text_at


def test_a_torn_entry_is_never_shown_as_acknowledged() -> None:
    """Only the entry whose write the power failure interrupts is lost."""
    log = etcd.write_log(["append 1 1 put a 1", "append 1 2 put b 2", "tear 21", "repair"])
    film = etcd.views.play(log).film
    assert film.lecture is not None
    answers = [
        [text for name, text in said(frame).items() if name.endswith("/answer")]
        for frame in film.lecture.frames
    ]
    lost = ["acknowledged", "never acknowledged"]
    assert answers == [[], ["acknowledged"], ["acknowledged", "not yet"], lost, lost]
    assert "cannot be acknowledged" in text_at(film.frames[2].scene.caption, 0, "en")
    assert broken(film) == []
