"""Tests for the cards of the API: no text is cut, and those in the figure show real responses of
the store.
"""

import pytest

from k8sedu.etcd.views.api_scene import CARD_WIDTH, Call, Card, api_scene
from k8sedu.language import Words
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Label, Rect
from k8sedu.stage.scenes.text_metrics import text_width

CALL = Call("put a 1", "revision 2")
CARDS = [
    Card(f"Put {number}", Words("write", "写"), "box", "/v3/kv/put", (CALL,) * number)
    for number in range(1, 6)
]


def test_rows_of_three() -> None:
    """All cards of a row have the height of the highest one, and the next row starts below them."""
    scene = api_scene(CARDS)
    scene.check()
    boxes = [shape for shape in scene.shapes if isinstance(shape, Rect)]
    assert len({(box.y, box.h) for box in boxes[:3]}) == 1
    assert float(boxes[3].y) > float(boxes[0].y) + float(boxes[0].h)  # type: ignore[arg-type]  # cards stand still
    assert scene.height == float(boxes[3].y) + float(boxes[3].h)  # type: ignore[arg-type]


@pytest.mark.parametrize("text", ["put " + "long " * 40, Words("put " + "long " * 40, "写入" * 60)])
def test_long_lines_are_shortened(text: str | Words) -> None:
    """A request or response that is wider than its card ends with an ellipsis."""
    scene = api_scene([Card("Put", Words("write", "写"), "box", "", (Call(text, text),))])
    for shape in walk(scene.shapes):
        if isinstance(shape, Label) and shape.id.startswith("card/Put/0"):
            shown = shape.text if isinstance(shape.text, Words) else (str(shape.text),)
            assert all(
                each.endswith("…") and text_width(each, shape.size) <= CARD_WIDTH - 28
                for each in shown
            )
