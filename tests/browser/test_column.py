"""The column beside a lab: its controls, its task card, and its notice."""

import pytest

from browser.lanes import CONTROLS, lanes
from browser.players import CARD, Watch, answer, playing, sent, show_card
from k8sedu.stage.animation.document import Choice

pytestmark = pytest.mark.needs("chromium")

SHOWN = "(all) => all.filter((each) => each.checkVisibility()).map((each) => each.dataset.control)"


def test_a_task_shows_only_its_own_controls(watch: Watch) -> None:
    """Without a task all controls are there; with one, a switch opens the others."""
    watched = playing(watch, lanes())
    controls = watched.page.locator("[data-control]")
    assert controls.evaluate_all(SHOWN) == [control.id for control in CONTROLS]
    show_card(watched, CARD)
    assert controls.evaluate_all(SHOWN) == CARD["controls"]
    watched.page.get_by_role("button", name="All controls").press("Enter")
    assert sorted(controls.evaluate_all(SHOWN)) == sorted(control.id for control in CONTROLS)
    show_card(watched, {})
    assert controls.evaluate_all(SHOWN) == [control.id for control in CONTROLS]


def test_all_controls_cut_nothing_off_the_card(watch: Watch) -> None:
    """The column scrolls instead, and a command wraps only between its words."""
    watched = playing(watch, lanes(), width=1080, height=640)
    command = "<p><code>scale deployment/web --replicas=5</code></p>"
    verdict = {"kind": "right", "word": "Solved", "text": "A long reply. " * 9}
    show_card(watched, {**CARD, "text": "A long task. " * 18 + command, "verdict": verdict})
    page = watched.page
    page.get_by_role("button", name="All controls").click()
    parts = page.locator(".task, .task-body, .task-verdict")
    assert parts.evaluate_all("(all) => all.filter((e) => e.scrollHeight > e.clientHeight)") == []
    assert page.get_by_text("--replicas=5", exact=True).bounding_box()["height"] < 25
    side, first = (
        page.locator(part).first.bounding_box() for part in (".side", ".side > .controls > *")
    )
    assert first["y"] + first["height"] <= side["y"] + side["height"] + 1


@pytest.mark.parametrize("width", [390, 1080])
def test_the_column_is_beside_the_picture_or_above_it(watch: Watch, width: int) -> None:
    """On a laptop, picture, card and Play are on one screen; on a phone, the card is first."""
    watched = playing(watch, lanes(), width=width, height=640)
    show_card(watched, CARD)
    picture, side = (watched.page.locator(part).bounding_box() for part in (".picture", ".side"))
    if width < 600:
        assert side["y"] + side["height"] < picture["y"]
    else:
        assert side["x"] > picture["x"] + picture["width"]
        assert side["width"] == pytest.approx(266, abs=8)
        assert watched.page.evaluate("document.documentElement.scrollHeight") == 640
    assert watched.page.evaluate("document.documentElement.scrollWidth") == width


@pytest.mark.parametrize(
    ("width", "height", "is_beside"),
    [(870, 900, False), (960, 900, True), (1300, 500, True)],
    ids=["beside a question", "cramped", "low"],
)
def test_letters_keep_12_px(watch: Watch, width: int, height: int, is_beside: bool) -> None:
    """The column gets narrower or moves, and a low window scrolls."""
    watched = playing(watch, lanes(), width=width, height=height)
    show_card(watched, CARD)
    page = watched.page
    assert page.locator(".player.beside").count() == is_beside
    assert 13 * page.locator("svg.stage").evaluate("(stage) => stage.getScreenCTM().a") >= 12


def test_controls_work_by_keyboard_and_keep_the_focus(watch: Watch) -> None:
    """The ends of a range cannot pass each other, and a choice is a row of buttons."""
    watched = playing(watch, lanes())
    page = watched.page
    page.get_by_role("slider", name="election timeout ≥").press("ArrowRight")
    assert sent(watched) == ("timeout", "160 300")
    answer(watched, lanes())
    page.keyboard.press("End")
    assert sent(watched) == ("timeout", "300 300")
    assert page.locator("[data-control=timeout] b").inner_text() == "300–300 ms"
    page.get_by_role("radio", name="production 200").press("ArrowLeft")
    assert sent(watched) == ("priority", "110")
    page.get_by_role("button", name="Stop the leader").press("Enter")
    assert sent(watched) == ("crash", True)
    answer(watched, lanes(controls=CONTROLS[1:]))
    assert page.locator(".player:focus").count() == 1


def test_a_long_choice_is_a_list(watch: Watch) -> None:
    """Many long options would not fit into one row."""
    options = tuple((str(number), f"option number {number}") for number in range(6))
    watched = playing(watch, lanes(controls=(Choice("pick", "pick one", options, "0"),)))
    watched.page.get_by_role("combobox", name="pick one").select_option("4")
    assert sent(watched) == ("pick", "4")


@pytest.mark.parametrize("controls", [CONTROLS, ()], ids=["column", "no column"])
def test_a_notice_stays_until_the_next_action(watch: Watch, controls: tuple[Choice, ...]) -> None:
    """It is shown as text, also in a lab without controls."""
    watched = playing(watch, lanes())
    answer(watched, lanes(controls=controls, notice="2 later <b>commands</b> were dropped."))
    notice = watched.page.get_by_text("2 later <b>commands</b> were dropped.")
    assert notice.is_visible()
    answer(watched, lanes(controls=controls))
    assert notice.count() == 0
