"""A player in a page without a kernel, for tests that act as its reader and as its Python."""

import re
from collections.abc import Callable
from typing import Any

from browser.chromium import Watched
from k8sedu.stage import Document, Player
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.browser.source import FOLDER

HOME = "document.querySelector('.k8sedu-film > div')"
PLAYER = f"{HOME}.k8sedu"
IN_LAB = "[...document.querySelectorAll('div')].find((e) => e.k8sedu && e.offsetParent)?.k8sedu"
"""The first player that JupyterLab shows. A slow widget leaves a hidden recording before it."""
Watch = Callable[..., Watched]
CARD = {
    "kind": "task",
    "keys": [],
    "heading": "Task 2 of 3",
    "progress": ["done", "now", "open"],
    "text": "<p>Stop the leader. Try until <b>two candidates compete in the same term</b>.</p>",
    "controls": ["timeout", "crash", "undo"],
    "choices": [],
    "verdict": {"kind": "right", "word": "Solved", "text": "n2 and n4 got 2 votes each."},
    "notes": [],
    "buttons": [{"id": "next", "label": "Next task", "is_main": True}],
}


def playing(watch: Watch, film: Document, *, is_live: bool = True, **options: Any) -> Watched:
    """Return a page with a film that has the focus, by default as a lab without motion."""
    watched = watch(**{"width": 1080, "height": 640, "reduced_motion": "reduce"} | options)
    watched.page.set_content(Player(film).to_html())
    watched.page.wait_for_function(f"() => {HOME}?.k8sedu")
    if is_live:
        live(watched)
    watched.page.locator(".player").focus()
    at_rest(watched)
    return watched


def index(watched: Watched) -> int:
    """Return the step that is shown, or to which the player is moving."""
    return int(watched.page.evaluate(f"{PLAYER}.clock.goal"))


def at_rest(watched: Watched) -> None:
    """Wait until nothing moves."""
    watched.page.wait_for_function(f"() => !{PLAYER}.clock.busy && {PLAYER}.request === undefined")


def go(watched: Watched, step: int) -> None:
    """Show a step."""
    watched.page.evaluate(f"{PLAYER}.go({step})")
    at_rest(watched)


def live(watched: Watched) -> None:
    """Simulate a kernel; its last message is stored in `window.sent`."""
    # A saved page comes without the code for controls.
    code = "".join(
        (FOLDER / name).read_text(encoding="utf-8") for name in ("parts.js", "fields.js")
    )
    code = re.sub(r"^import .*|^export ", "", code, flags=re.MULTILINE)
    watched.page.evaluate(f"() => {{\n{code}\nwindow.fieldOf = fieldOf; }}")
    watched.page.evaluate(f"""() => {{
            const player = {PLAYER};
            player.model.set("live", true);
            window.replies = [];
            player.model.send = (message) => new Promise((reply) => {{
                window.sent = message;
                replies.push(reply);
            }});
            player.furnish();
            player.settle();
        }}""")


def sent(watched: Watched) -> tuple[str, Any]:
    """Wait for the next message to the kernel, and return its control and value."""
    message = watched.page.wait_for_function("window.sent").json_value()
    watched.page.evaluate("delete window.sent")
    return message["control"], message["value"]


def answer(watched: Watched, film: Document) -> None:
    """Give the player another film, as a lab does after an action."""
    watched.page.evaluate(
        f"""(film) => {{
            {PLAYER}.model.set("document", film);
            {PLAYER}.replace();
        }}""",
        encode(film),
    )
    reply(watched)


def reply(watched: Watched, **content: Any) -> None:
    """Answer the oldest open request, if there is one."""
    watched.page.evaluate("(content) => window.replies?.shift()?.(content)", content)


def show_card(watched: Watched, card: dict[str, Any]) -> None:
    """Put a task beside the picture."""
    watched.page.evaluate(
        f"(card) => {{ {PLAYER}.model.set('card', card); {PLAYER}.onCard() }}", card
    )


def box_of(watched: Watched, shape: str) -> dict[str, float]:
    """Return where a shape is on the screen."""
    element = f"{PLAYER}.stage.sprites.get({shape!r}).element"
    return dict(watched.page.evaluate(f"{element}.getBoundingClientRect().toJSON()"))


def choose_option(page: Any, name: str) -> None:
    """Open the options of the first player, and press one of them."""
    page.get_by_role("button", name="speed, save and help").first.click()
    page.get_by_role("dialog").get_by_role("button", name=name).click()


def until_said(page: Any, words: str) -> None:
    """Wait until a lab in JupyterLab has paused, with these words in its title or caption."""
    page.wait_for_function(
        f"""(words) => {{
            const {{ root, clock, title, caption }} = {IN_LAB};
            const isSaid = `${{title.textContent}} ${{caption.textContent}}`.includes(words);
            return isSaid && !clock.busy && !root.hasAttribute("aria-busy");
        }}""",
        arg=words,
    )


def click(page: Any, name: str, *, role: str = "button") -> None:
    """Press a button of the player, or choose a shape, an item of its menu or a segment."""
    page.locator(".player").get_by_role(role, name=name).first.click()
