"""Let students vote on their phones. There is one page for voting, and one for the projector.

    poll = Poll("Who becomes leader?", ("n1", "n2", "nobody"))
    with Voting(poll, host="192.168.1.20", port=8000) as voting:
        print(voting.url, voting.lecturer_url)

By default, only this machine can reach the pages; set `host` to allow others. Each phone has one
vote, which can be changed. A cookie that this poll has signed identifies the phone, because a whole
class may share one IP address; nothing else is stored.

Students who see the result early follow the majority. So the server sends only the number of votes
until the lecturer calls `show`, or clicks the button on the page at `lecturer_url`. The key in that
address can show the result to everyone, but cannot read it in secret.

Left out: names, several questions at once, and TLS. A show of hands does not need them either.
Without names, a student who opens a private window gets a second vote.
"""

import hmac
import json
import secrets
import socket
import threading
from collections import Counter
from importlib.resources import files
from typing import Any, NamedTuple
from urllib.parse import parse_qs

from k8sedu.errors import K8sEduError
from k8sedu.host.http_server import BodyError, Handler, HttpServer, ListenError
from k8sedu.language import Words, language, plural
from k8sedu.web.pages.palette import variables

MAX_VOTERS = 2_000
MAX_CHOICES = 12
BODY_BYTES = 1_000
IDLE_TIMEOUT_S = 20
COOKIE = "k8sedu-voter"
LECTURER_COOKIE = "k8sedu-lecturer"
ALL_INTERFACES = "0.0.0.0"
WORDS = {
    "thanks": Words("Your vote: {}. You can change it.", "你选择了：{}。可以更改。"),
    "ask": Words("Choose one.", "请选择一项。"),
    "votes": Words("{} votes", "{} 票"),
    "vote": Words("1 vote", "1 票"),
    "show": Words("Show the result", "显示结果"),
    "hidden": Words("The lecturer will show the result.", "结果将由教师公布。"),
    "refused": Words(
        "Your vote was not counted. Reload this page, and allow cookies.",
        "投票未计入。请刷新页面，并允许使用 Cookie。",
    ),
    "lost": Words("No connection to the lecturer's computer.", "与教师电脑的连接已断开。"),
}


class VotingError(K8sEduError, ValueError):
    """A question that is not valid, or an address that cannot be used."""


class Poll(NamedTuple):
    """A question with its choices.

    >>> Poll("Who leads?", ("n1", "n2")).validate().choices
    ('n1', 'n2')
    """

    question: str
    choices: tuple[str, ...]

    def validate(self) -> Poll:
        """Return the poll if it is valid.

        Raises:
            VotingError: there is no question, or there are too few, too many or duplicate choices.
        """
        if not self.question.strip():
            raise VotingError("the question is empty")
        has_duplicates = len(set(self.choices)) != len(self.choices)
        if has_duplicates or not 2 <= len(self.choices) <= MAX_CHOICES:
            raise VotingError(
                f"got {plural(len(self.choices), 'choice')} ({len(set(self.choices))} distinct),"
                f" expected 2 to {MAX_CHOICES} distinct choices"
            )
        return self


class Voting:
    """A poll that is open until the end of the `with` block."""

    def __init__(
        self, poll: Poll, *, host: str = "127.0.0.1", port: int = 0, language: str | None = None
    ) -> None:
        """Listen and serve the pages. Port 0 selects a free port."""
        self.poll = poll.validate()
        self.language = language
        self.votes: dict[str, int] = {}
        self.id = secrets.token_hex(8)
        """Lets an open page notice that the next poll has begun at the same address."""
        self.is_shown = False
        """Whether the pages may show the result."""
        self.key = secrets.token_urlsafe(16)
        """The secret with which a browser can show the result."""
        self._signing_key = secrets.token_bytes(32)
        self._lock = threading.Lock()
        try:
            self._server = HttpServer(
                (host, port), type("Desk", (VotingHandler,), {"voting": self})
            )
        except ListenError as error:
            raise VotingError(str(error)) from None
        port = self._server.server_address[1]
        self.url = f"http://{host}:{port}"
        self.phone_url = self.url.replace(f"//{ALL_INTERFACES}:", f"//{socket.gethostname()}:")
        """The address that students type."""
        local_url = self.url.replace(f"//{ALL_INTERFACES}:", "//127.0.0.1:")
        self.lecturer_url = f"{local_url}/result?key={self.key}"
        """The address of the projector's page with the button that shows the result."""
        self._thread = threading.Thread(target=self._server.serve_forever, daemon=True)
        self._thread.start()

    def __enter__(self) -> Voting:
        """Return the open poll."""
        return self

    def __exit__(self, *_: object) -> None:
        """Stop listening; the votes stay in `counts`."""
        self._server.shutdown()
        self._server.server_close()

    def show(self) -> None:
        """Show the result on the projector, and to anyone else who opens that page."""
        self.is_shown = True

    def counts(self) -> dict[str, int]:
        """Return the number of votes for each choice, in the order of the choices."""
        with self._lock:
            votes = Counter(self.votes.values())
        return {choice: votes[number] for number, choice in enumerate(self.poll.choices)}

    def vote(self, voter: str, choice: object) -> bool:
        """Record a vote, or the changed vote of the same voter. Return whether it is valid."""
        is_valid = (
            isinstance(choice, int)
            and not isinstance(choice, bool)
            and 0 <= choice < len(self.poll.choices)
        )
        with self._lock:
            if not is_valid or (voter not in self.votes and len(self.votes) >= MAX_VOTERS):
                return False
            self.votes[voter] = int(str(choice))
        return True

    def new_voter(self) -> str:
        """Return the cookie value for a new phone. It is signed instead of stored, so that page
        views use no memory.
        """
        return self._append_signature(secrets.token_hex(8))

    def has_issued(self, voter: str) -> bool:
        """Return whether a cookie value comes from `new_voter` of this poll."""
        return _matches_secret(voter, self._append_signature(voter.partition(".")[0]))

    def _append_signature(self, name: str) -> str:
        return f"{name}.{hmac.digest(self._signing_key, name.encode(), 'sha256')[:16].hex()}"

    def page(self, name: str, *, is_lecturer: bool = False, voter: str = "") -> str:
        """Return one of the two pages, `vote.html` or `result.html`, with the question in it as
        data. Only the lecturer's page contains the key, and only a voter's page contains that vote.
        """
        code = self.language or language()
        texts = {key: text.in_(code) for key, text in WORDS.items()}
        address = self.phone_url.removeprefix("http://")
        lecturer_key = self.key if is_lecturer else ""
        content = {
            "id": self.id,
            "question": self.poll.question,
            "choices": self.poll.choices,
            "chosen": self.votes.get(voter),
            "language": code,
            "address": address,
            "key": lecturer_key,
            "words": texts,
        }
        data = json.dumps(content, ensure_ascii=False).replace("<", "\\u003c")
        style = (
            f"{variables('light')} @media (prefers-color-scheme: dark) {{ {variables('dark')} }}"
        )
        text = (files("k8sedu.publishing.website") / name).read_text(encoding="utf-8")
        return text.replace("/* colours */", style).replace("/* data */ null", data)


class VotingHandler(Handler):
    """Handles the requests from the phones and the projector."""

    voting: Voting
    timeout = IDLE_TIMEOUT_S
    most_bytes = BODY_BYTES

    def do_GET(self) -> None:  # noqa: N802 (the name that http.server calls)
        """Send a page or the counts."""
        path, _, query = self.path.partition("?")  # a QR code scanner may add a query
        if path == "/":
            voter = self.voter()
            headers = {} if voter else self._set_cookie(COOKIE, self.voting.new_voter())
            self.answer(200, "text/html", self.voting.page("vote.html", voter=voter), headers)
        elif path == "/result":
            self._send_result_page(parse_qs(query).get("key", []))
        elif path == "/state":
            counts = list(self.voting.counts().values())
            visible_counts = counts if self.voting.is_shown else None
            state = {"poll": self.voting.id, "votes": sum(counts), "counts": visible_counts}
            self.answer(200, "application/json", json.dumps(state))
        elif path == "/counts" and self.voting.is_shown:
            self.answer(200, "application/json", json.dumps(list(self.voting.counts().values())))
        elif path == "/counts":
            self.answer(403, "text/plain", "The lecturer has not shown the result yet.")
        else:
            self.answer(404, "text/plain", "There is no such page.")

    def _send_result_page(self, keys: list[str]) -> None:
        """Send the projector's page. That page removes the key from the address bar, where the
        class could read it, so a cookie keeps the key for a reload.
        """
        presented_keys = (*keys, *self._read_cookies(LECTURER_COOKIE))
        is_lecturer = any(_matches_secret(key, self.voting.key) for key in presented_keys)
        page = self.voting.page("result.html", is_lecturer=is_lecturer)
        headers = self._set_cookie(LECTURER_COOKIE, self.voting.key) if is_lecturer else {}
        self.answer(200, "text/html", page, headers)

    def do_POST(self) -> None:  # noqa: N802 (the name that http.server calls)
        """Record a vote, or show the result."""
        try:
            body = self.read_body()
        except BodyError:
            self.turn_away(400, b"This vote is not valid.")
            return
        if self.path == "/vote":
            self._record_vote(body)
        elif self.path != "/show":
            self.answer(400, "text/plain", "This vote is not valid.")
        elif _matches_secret(body.decode(errors="replace"), self.voting.key):
            self.voting.show()
            self.answer(200, "application/json", "true")
        else:
            self.answer(403, "text/plain", "Only the lecturer can show the result.")

    def _record_vote(self, body: bytes) -> None:
        voter = self.voter()
        if not voter:
            self.answer(403, "text/plain", WORDS["refused"].en)
            return
        try:
            choice: Any = json.loads(body)
        except ValueError, RecursionError:
            choice = None
        is_counted = self.voting.vote(voter, choice)
        self.answer(200 if is_counted else 400, "application/json", json.dumps(is_counted))

    def voter(self) -> str:
        """Return the voter's id from the cookie, or "" if this poll has not issued the cookie."""
        return next(filter(self.voting.has_issued, self._read_cookies(COOKIE)), "")

    def _read_cookies(self, name: str) -> list[str]:
        """Return the values of a cookie. `SimpleCookie` would drop all cookies if another
        application on this host had set an unusual one.
        """
        pairs = (pair.strip().partition("=") for pair in self.headers.get("Cookie", "").split(";"))
        return [
            value
            for cookie_name, _, value in pairs
            if cookie_name == self._qualify_cookie_name(name)
        ]

    def _set_cookie(self, name: str, value: str) -> dict[str, str]:
        """Return the header that sets a cookie. With `SameSite=Strict`, a phone that follows a link
        from the course's website again would not send its cookie, and would get a second vote.
        """
        return {"Set-Cookie": f"{self._qualify_cookie_name(name)}={value}; SameSite=Lax; HttpOnly"}

    def _qualify_cookie_name(self, name: str) -> str:
        """Return this poll's name for a cookie. Browsers share cookies among ports, and two polls
        may be open at once.
        """
        return f"{name}-{self.server.server_address[1]}"

    def answer(self, status: int, kind: str, text: str, more: dict[str, str] | None = None) -> None:
        """Send an HTTP response with this text, and close the connection. Idle connections of a
        whole class would use up the 256 open files that macOS allows by default.
        """
        headers = {**(more or {}), "Cache-Control": "no-store", "Connection": "close"}
        self.send(status, text.encode(), f"{kind}; charset=utf-8", headers.items())


def _matches_secret(candidate: str, secret: str) -> bool:
    """Compare in constant time."""
    return hmac.compare_digest(candidate.encode(), secret.encode())
