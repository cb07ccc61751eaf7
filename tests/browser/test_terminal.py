"""The command prompt of a lab, with its history and scrollback."""

import pytest

from browser.chromium import Watched
from browser.lanes import lanes
from browser.players import Watch, answer, playing, reply, sent
from k8sedu.stage.animation.document import Document, Prompt

pytestmark = pytest.mark.needs("chromium")

TABLE = "\n".join(f"web-{number}   Running" for number in range(40))


def printing(text: str = "") -> Document:
    known = ("get nodes", "scale web 5")
    return lanes(controls=(Prompt("command", "kubectl", known=known, printed=text),))


def enter(watched: Watched, command: str) -> None:
    watched.page.keyboard.type(command)
    watched.page.keyboard.press("Enter")
    assert sent(watched) == ("command", command)


@pytest.fixture
def prompt(watch: Watch) -> Watched:
    """Return a lab whose prompt has the focus."""
    watched = playing(watch, printing())
    watched.page.locator(".prompt input").focus()
    return watched


def test_output_is_kept_below_the_picture(prompt: Watched) -> None:
    """A long table neither covers nor shrinks the picture, and earlier output stays."""
    page = prompt.page
    height = page.locator(".stage").bounding_box()["height"]
    enter(prompt, "scale")
    answer(prompt, printing("scaled"))
    enter(prompt, "get pods")
    answer(prompt, printing(TABLE))
    log = page.get_by_role("log")
    assert log.locator("pre").all_inner_texts() == ["scaled", TABLE]
    picture = page.locator(".stage").bounding_box()
    assert picture["height"] == pytest.approx(height, abs=1)
    assert log.bounding_box()["y"] > picture["y"] + picture["height"]
    top = page.get_by_text("$ get pods").bounding_box()["y"]
    assert top == pytest.approx(log.bounding_box()["y"], abs=8)


def test_a_description_is_shown_whole(prompt: Watched) -> None:
    """The box grows for its 16 lines, and shrinks again after the next command."""
    log = prompt.page.get_by_role("log")
    enter(prompt, "describe service web")
    answer(prompt, printing("\n".join(TABLE.splitlines()[:16])))
    needed = log.locator("pre").bounding_box()["height"]
    assert log.bounding_box()["height"] > needed
    enter(prompt, "scale")
    answer(prompt, printing("scaled"))
    assert log.bounding_box()["height"] < needed


def test_a_click_on_the_output_lets_you_type(prompt: Watched) -> None:
    """A click that selects output leaves it selected."""
    page = prompt.page
    page.get_by_role("log").click()
    enter(prompt, "scale")
    answer(prompt, printing("scaled"))
    page.locator(".log pre").dblclick(position={"x": 10, "y": 5})
    assert page.evaluate("String(getSelection()).trim()") == "scaled"


def test_the_message_of_an_event_is_not_cut_off(prompt: Watched) -> None:
    """Its last words usually name the cause."""
    enter(prompt, "get events")
    answer(prompt, printing(f"REASON   MESSAGE\nFailed   {'very ' * 80}long"))
    assert prompt.page.get_by_role("log").evaluate("log => log.scrollWidth <= log.clientWidth")


def test_each_command_gets_its_own_output(prompt: Watched) -> None:
    """This also holds if you type ahead, and if a repeated command brings no new film."""
    enter(prompt, "a")
    enter(prompt, "b")
    answer(prompt, printing("first"))
    answer(prompt, printing("second"))
    enter(prompt, "b")
    reply(prompt)
    enter(prompt, "c")
    answer(prompt, printing("third"))
    answer(prompt, printing("third"))
    outputs = prompt.page.locator(".log pre").all_inner_texts()
    assert outputs == ["first", "second", "second", "third"]


def test_the_arrow_keys_recall_and_suggest_commands(prompt: Watched) -> None:
    """Up goes through earlier commands; down returns to your draft, then offers suggestions."""
    page = prompt.page
    for command in ("one", "two", "two"):
        enter(prompt, command)
    page.keyboard.type("sc")
    lines = []
    for key in ("Up", "Up", "Up", "Down", "Down", "Down"):
        page.keyboard.press(f"Arrow{key}")
        lines.append(page.locator(".prompt input").input_value())
    assert lines == ["two", "one", "one", "two", "sc", "scale web 5"]
