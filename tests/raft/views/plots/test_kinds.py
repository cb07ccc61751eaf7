import pytest

from k8sedu.raft.algorithm.messages import MESSAGE_NAMES
from k8sedu.raft.views.plots.kinds import style_of_message
from k8sedu.stage.scenes.theme import PALETTE


@pytest.mark.parametrize("kind", sorted(MESSAGE_NAMES))
def test_every_kind_of_message_has_a_look(kind: str) -> None:
    """Every kind of message has a letter, a colour and a name in both languages; a reply has the
    look of its request.
    """
    shown = style_of_message(kind)
    assert len(shown.letter) == 1
    assert shown.role in PALETTE
    assert shown.words.en
    assert shown.words.zh
    assert (
        style_of_message(
            kind.removesuffix("_reply") if kind != "client_reply" else "client_request"
        )
        == shown
    )
