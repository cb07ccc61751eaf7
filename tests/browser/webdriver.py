"""A browser for tests that is controlled with WebDriver, because Playwright only supports its own
versions of Firefox and WebKit.

Source: https://www.w3.org/TR/webdriver2/, sections 8, 13 and 15.
"""

import json
import urllib.request
from typing import Any

PATIENCE_S = 300
KEYS = {
    "Enter": "\ue007",
    "Escape": "\ue00c",
    "PageDown": "\ue00f",
    "ArrowLeft": "\ue012",
    "ArrowRight": "\ue014",
}


class Window:
    """A session with one window."""

    def __init__(self, driver: str, capabilities: dict[str, Any]) -> None:
        """Start the browser."""
        self._address = driver
        answer = self._ask("POST", "", {"capabilities": {"alwaysMatch": capabilities}})
        self._address = f"{driver}/{answer['sessionId']}"
        self._ask("POST", "/timeouts", {"script": PATIENCE_S * 1000, "pageLoad": PATIENCE_S * 1000})

    def goto(self, url: str) -> None:
        """Open a page and wait until it is loaded."""
        self._ask("POST", "/url", {"url": url})

    def evaluate(self, expression: str) -> Any:
        """Return the value of an expression in the page; for a promise, its result."""
        return self._ask("POST", "/execute/sync", {"script": f"return {expression}", "args": []})

    def wait_for(self, condition: str) -> Any:
        """Wait until an expression is true, and return its value."""
        look = (
            f"const look = () => {{ const found = {condition}; found ? done(found) :"
            " setTimeout(look, 50); }; look();"
        )
        return self.evaluate(f"new Promise((done) => {{ {look} }})")

    def press(self, key: str) -> None:
        """Press a character's key, or one of the `KEYS`."""
        actions = [{"type": kind, "value": KEYS.get(key, key)} for kind in ("keyDown", "keyUp")]
        self._ask("POST", "/actions", {"actions": [{"type": "key", "id": "k", "actions": actions}]})

    def click(self, x: int, y: int) -> None:
        """Click a point of the window."""
        presses = [{"type": kind, "button": 0} for kind in ("pointerDown", "pointerUp")]
        actions = [{"type": "pointerMove", "x": x, "y": y}, *presses]
        mouse = {"type": "pointer", "id": "m", "actions": actions}
        self._ask("POST", "/actions", {"actions": [mouse]})

    def close(self) -> None:
        """Close the browser."""
        self._ask("DELETE", "")

    def _ask(self, method: str, path: str, content: dict[str, Any] | None = None) -> Any:
        data = None if content is None else json.dumps(content).encode()
        request = urllib.request.Request(
            self._address + path, data, {"Content-Type": "application/json"}, method=method
        )
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
            return json.load(answer)["value"]
