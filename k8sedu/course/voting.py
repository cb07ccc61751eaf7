"""Let students vote on their phones. There is one page for voting, and one for the projector.

    poll = Poll("Who becomes leader?", ("n1", "n2", "nobody"))
    with Voting(poll, host="192.168.1.20", port=8000) as voting:
        print(voting.url)

By default, only this machine can reach the pages; set `host` to allow others. Each phone has one
vote, which can be changed. A random cookie identifies the phone; nothing else is stored. The
projector shows the number of votes, and the result only after the lecturer clicks, because students
who see it early follow the majority.

Left out: names, several questions at once, and TLS. A show of hands does not need them either.
"""

from __future__ import annotations

import json
import secrets
import threading
from collections import Counter
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib.resources import files
from typing import Any, NamedTuple

from k8sedu.course.palette import variables
from k8sedu.errors import K8sEduError
from k8sedu.language import Words, language

MOST_VOTERS = 2_000
MOST_CHOICES = 12
BODY_BYTES = 1_000
SILENCE_S = 20
COOKIE = "k8sedu-voter"
WORDS = {
    "thanks": Words("Your vote: {}. You can change it.", "你选择了：{}。可以更改。"),
    "ask": Words("Choose one.", "请选择一项。"),
    "votes": Words("{} votes", "{} 票"),
    "show": Words("Show the result", "显示结果"),
    "lost": Words("No connection to the lecturer's computer.", "与教师电脑的连接已断开。"),
}


class VotingError(K8sEduError, ValueError):
    """A question that is not valid, or an address that cannot be used."""


class Poll(NamedTuple):
    """A question with its choices.

    >>> Poll("Who leads?", ("n1", "n2")).checked().choices
    ('n1', 'n2')
    """

    question: str
    choices: tuple[str, ...]

    def checked(self) -> Poll:
        """Return the poll if it is valid.

        Raises:
            VotingError: there is no question, or there are too few, too many or duplicate choices.
        """
        if not self.question.strip():
            raise VotingError("the question is empty")
        if not 2 <= len(set(self.choices)) == len(self.choices) <= MOST_CHOICES:
            raise VotingError(
                f"got {len(self.choices)} choices ({len(set(self.choices))} distinct), expected 2"
                f" to {MOST_CHOICES} distinct choices"
            )
        return self


class Voting:
    """A poll that is open until the end of the `with` block."""

    def __init__(
        self, poll: Poll, *, host: str = "127.0.0.1", port: int = 0, language: str | None = None
    ) -> None:
        """Listen and serve the pages. Port 0 selects a free port."""
        self.poll, self.language = poll.checked(), language
        self.votes: dict[str, int] = {}
        try:
            self._server = ThreadingHTTPServer(
                (host, port), type("Desk", (Desk,), {"voting": self})
            )
        except (OSError, OverflowError) as error:
            raise VotingError(
                f"cannot listen on {host}:{port}: {getattr(error, 'strerror', None) or error}"
            ) from None
        self._server.daemon_threads = True
        self.url = f"http://{host}:{self._server.server_address[1]}"
        self._thread = threading.Thread(target=self._server.serve_forever, daemon=True)
        self._thread.start()

    def __enter__(self) -> Voting:
        """Return the open poll."""
        return self

    def __exit__(self, *_: object) -> None:
        """Stop listening; the votes stay in `counts`."""
        self._server.shutdown()
        self._server.server_close()

    def counts(self) -> dict[str, int]:
        """Return the number of votes for each choice, in the order of the choices."""
        votes = Counter(self.votes.values())
        return {choice: votes[number] for number, choice in enumerate(self.poll.choices)}

    def vote(self, voter: str, choice: object) -> bool:
        """Record a vote, or the changed vote of the same voter. Return whether it is valid."""
        is_known = (
            isinstance(choice, int)
            and not isinstance(choice, bool)
            and 0 <= choice < len(self.poll.choices)
        )
        if not is_known or (voter not in self.votes and len(self.votes) >= MOST_VOTERS):
            return False
        self.votes[voter] = int(str(choice))
        return True

    def page(self, name: str) -> str:
        """Return one of the two pages, `vote.html` or `result.html`, with the question in it as
        data.
        """
        code = self.language or language()
        content = {
            "question": self.poll.question,
            "choices": self.poll.choices,
            "words": {key: text.in_(code) for key, text in WORDS.items()},
        }
        data = json.dumps(content, ensure_ascii=False).replace("<", "\\u003c")
        style = (
            f"{variables('light')} @media (prefers-color-scheme: dark) {{ {variables('dark')} }}"
        )
        text = (files("k8sedu.course") / name).read_text(encoding="utf-8")
        return text.replace("/* colours */", style).replace("/* data */ null", data)


class Desk(BaseHTTPRequestHandler):
    """Handles the requests from the phones and the projector."""

    voting: Voting
    timeout = SILENCE_S

    def do_GET(self) -> None:
        """Send a page or the counts."""
        if self.path == "/":
            voter = self.voter()
            fresh = (
                {}
                if voter
                else {"Set-Cookie": f"{COOKIE}={secrets.token_hex(8)}; SameSite=Strict; HttpOnly"}
            )
            self.answer(200, "text/html", self.voting.page("vote.html"), fresh)
        elif self.path == "/result":
            self.answer(200, "text/html", self.voting.page("result.html"))
        elif self.path == "/counts":
            self.answer(200, "application/json", json.dumps(list(self.voting.counts().values())))
        else:
            self.answer(404, "text/plain", "There is no such page.")

    def do_POST(self) -> None:
        """Record a vote."""
        length, voter = self.headers.get("Content-Length", ""), self.voter()
        if self.path != "/vote" or not length.isdecimal() or int(length) > BODY_BYTES or not voter:
            self.answer(400, "text/plain", "This vote is not valid.")
            return
        try:
            choice: Any = json.loads(self.rfile.read(int(length)))
        except (ValueError, RecursionError):
            choice = None
        counts = self.voting.vote(voter, choice)
        self.answer(200 if counts else 400, "application/json", json.dumps(counts))

    def voter(self) -> str:
        """Return the voter's id from the cookie."""
        cookie = SimpleCookie(self.headers.get("Cookie", "")).get(COOKIE)
        return cookie.value if cookie is not None and len(cookie.value) == 16 else ""

    def answer(self, status: int, kind: str, text: str, more: dict[str, str] | None = None) -> None:
        """Send an HTTP response with this text."""
        body = text.encode()
        self.send_response(status)
        for name, value in {
            "Content-Type": f"{kind}; charset=utf-8",
            "Content-Length": str(len(body)),
            **(more or {}),
        }.items():
            self.send_header(name, value)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 (http.server's name)
        """Do not log to the terminal."""
