"""Tests for a vote in class: each phone has one vote, and only valid votes count."""

import json
import socket
from collections.abc import Iterator
from contextlib import ExitStack, closing
from http.client import HTTPConnection, HTTPResponse

import pytest

from k8sedu.publishing.website.voting import MAX_VOTERS, Poll, Voting, VotingError


@pytest.fixture
def voting() -> Iterator[Voting]:
    """Return an open question that only this machine can answer."""
    with Voting(Poll("Who <b>leads</b>?", ("n1", "n2", "</script>"))) as found:
        yield found


def connect(voting: Voting) -> HTTPConnection:
    """Return a connection to the poll."""
    return HTTPConnection("127.0.0.1", int(voting.url.rpartition(":")[2]), timeout=60)


def ask(
    voting: Voting, path: str, body: bytes | None = None, **headers: str
) -> tuple[HTTPResponse, str]:
    """Send a request, a POST if it has a body. Return the response and its text."""
    with closing(connect(voting)) as connection:
        connection.request("GET" if body is None else "POST", path, body, headers)
        with connection.getresponse() as answer:
            return answer, answer.read().decode()


def cookie_in(answer: HTTPResponse) -> str:
    """Return the cookie that a response sets, as a browser sends it back."""
    return answer.headers["Set-Cookie"].partition(";")[0]


class Telephone:
    """A minimal browser that stores its cookie."""

    def __init__(self, voting: Voting) -> None:
        self.voting = voting
        answer, self.page = ask(voting, "/")
        self.cookie = cookie_in(answer)

    def vote(self, body: bytes) -> int:
        """Send a vote, and return the status of the response."""
        return ask(self.voting, "/vote", body, Cookie=self.cookie)[0].status


def test_a_telephone_has_one_vote_and_may_change_its_mind(voting: Voting) -> None:
    """If one of two phones votes twice, two votes count, and the projector shows the same."""
    one, other = Telephone(voting), Telephone(voting)
    assert [one.vote(b"0"), other.vote(b"0"), one.vote(b"1")] == [200, 200, 200]
    assert voting.counts() == {"n1": 1, "n2": 1, "</script>": 0}
    voting.show()
    assert json.loads(ask(voting, "/counts")[1]) == [1, 1, 0]


def test_only_a_cookie_of_this_poll_can_vote(voting: Voting) -> None:
    """Invented, changed and older cookies are refused, and a reload replaces them."""
    phone = Telephone(voting)
    name, _, signature = phone.cookie.partition(".")
    with Voting(voting.poll) as earlier:
        value = Telephone(earlier).cookie.partition("=")[2]
    older, invented = (f"{name.partition('=')[0]}={each}" for each in (value, "0123456789abcdef"))
    for cookie in ("", invented, f"{invented}.{signature}", name, f"{phone.cookie}é", older):
        assert ask(voting, "/vote", b"0", Cookie=cookie)[0].status == 403
        assert cookie_in(ask(voting, "/", Cookie=cookie)[0]) != cookie
    assert not voting.votes


def test_a_phone_keeps_its_cookie(voting: Voting) -> None:
    """Neither a reload nor another application's cookie gives a phone a second vote."""
    phone = Telephone(voting)
    phone.vote(b"0")
    phone.cookie = f'theme={{"dark": true}}; {phone.cookie}'
    assert "Set-Cookie" not in ask(voting, "/?from=qr", Cookie=phone.cookie)[0].headers
    assert phone.vote(b"1") == 200
    assert list(voting.counts().values()) == [0, 1, 0]


def test_no_address_reveals_the_result_early(voting: Voting) -> None:
    """A neighbor sees the same whichever choice leads, and never sees the lecturer's key."""
    phone, neighbor = Telephone(voting), Telephone(voting)
    seen = []
    for choice in (b"0", b"1"):
        phone.vote(choice)
        paths = ("/", "/result", "/result?key=", "/result?key=guess", "/counts", "/state")
        seen.append([ask(voting, path, Cookie=neighbor.cookie)[1] for path in paths])
    assert seen[0] == seen[1]
    assert voting.key not in str(seen)
    assert ask(voting, "/counts")[0].status == 403
    assert json.loads(ask(voting, "/state")[1])["votes"] == 1
    for key in (b"", b"guess", b"\xff"):
        assert ask(voting, "/show", key, Cookie=phone.cookie)[0].status == 403
    assert not voting.is_shown


def test_the_lecturer_shows_the_result(voting: Voting) -> None:
    """The page has the key, also after a reload without it; only using the key shows the counts."""
    Telephone(voting).vote(b"1")
    answer, page = ask(voting, voting.lecturer_url.removeprefix(voting.url))
    assert voting.key in page
    assert ask(voting, "/result", Cookie=cookie_in(answer))[1] == page
    assert ask(voting, "/counts", Cookie=cookie_in(answer))[0].status == 403
    assert ask(voting, "/show", voting.key.encode())[0].status == 200
    assert json.loads(ask(voting, "/state")[1])["counts"] == [0, 1, 0]


def test_another_website_cannot_vote(voting: Voting) -> None:
    """The poll's own page can, and a foreign Origin or Host cannot."""
    cookie = Telephone(voting).cookie
    for foreign in ({"Origin": "http://other.example"}, {"Host": "other.example"}):
        assert ask(voting, "/vote", b"0", Cookie=cookie, **foreign)[0].status == 403
    assert not voting.votes
    assert ask(voting, "/vote", b"0", Cookie=cookie, Origin=voting.url)[0].status == 200


def test_phones_reach_the_laptop_by_address_or_name() -> None:
    """A poll on all interfaces accepts both, and tells students an address that they can use."""
    with Voting(Poll("?", ("a", "b")), host="0.0.0.0") as voting:
        port = voting.url.rpartition(":")[2]
        assert voting.phone_url == f"http://{socket.gethostname()}:{port}"
        assert voting.lecturer_url.startswith(f"http://127.0.0.1:{port}/")
        for host in (f"192.168.1.20:{port}", f"{socket.gethostname()}:{port}"):
            cookie = cookie_in(ask(voting, "/", Host=host)[0])
            ask(voting, "/vote", b"0", Cookie=cookie, Host=host, Origin=f"http://{host}")
        assert voting.counts() == {"a": 2, "b": 0}


def test_200_phones_vote_at_once(voting: Voting) -> None:
    """All phones have one IP address, and all are connected before the first one sends anything."""
    with ExitStack() as stack:
        phones = [stack.enter_context(closing(connect(voting))) for _ in range(200)]
        for phone in phones:
            phone.connect()
        for phone in phones:
            phone.request("GET", "/")
        cookies = []
        for phone in phones:
            with phone.getresponse() as answer:
                assert "leads" in answer.read().decode()
                cookies.append(cookie_in(answer))
        for phone in phones:
            phone.connect()
        for number, (phone, cookie) in enumerate(zip(phones, cookies, strict=True)):
            phone.request("POST", "/vote", str(number % 2), {"Cookie": cookie})
        for phone in phones:
            with phone.getresponse() as answer:
                assert answer.status == 200
    assert list(voting.counts().values()) == [100, 100, 0]


@pytest.mark.parametrize(
    "body", [b"3", b"-1", b"true", b"null", b'"0"', b"[0]", b"{", b"[" * 900, b"0" * 1_001, b"1.0"]
)
def test_what_is_no_vote_does_not_count(voting: Voting, body: bytes) -> None:
    """Any other request is rejected, and the page keeps working."""
    assert Telephone(voting).vote(body) == 400
    assert sum(voting.counts().values()) == 0


def test_a_question_stays_text(voting: Voting) -> None:
    """HTML in a question or a choice is escaped, in the page and in its script."""
    page = Telephone(voting).page
    assert page.count("</script>") == 1
    assert "<b>leads" not in page


def test_a_full_hall_can_change_votes_but_not_grow() -> None:
    """Above a large maximum, new voters are rejected, but existing ones can change their votes."""
    with Voting(Poll("?", ("a", "b"))) as voting:
        assert all(voting.vote(str(number), 0) for number in range(MAX_VOTERS))
        assert not voting.vote("one more", 0)
        assert voting.vote("7", 1)
        assert voting.counts() == {"a": MAX_VOTERS - 1, "b": 1}


@pytest.mark.parametrize(
    ("question", "choices"),
    [(" ", ("a", "b")), ("?", ("a",)), ("?", ("a", "a")), ("?", tuple(map(str, range(13))))],
)
def test_a_question_that_nobody_can_answer_is_refused(
    question: str, choices: tuple[str, ...]
) -> None:
    """The error is raised before the vote starts."""
    with pytest.raises(VotingError, match=r"expected|the question is empty"):
        Poll(question, choices).validate()


def test_a_port_in_use_is_told(voting: Voting) -> None:
    """A second question on the same port raises an error with the address."""
    port = int(voting.url.rpartition(":")[2])
    with pytest.raises(VotingError, match=f"cannot listen on 127.0.0.1:{port}"):
        Voting(Poll("?", ("a", "b")), port=port)
