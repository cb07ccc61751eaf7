"""Tests for a vote in class: each phone has one vote, and only valid votes count."""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from collections.abc import Iterator

import pytest

from k8sedu.course.voting import MOST_VOTERS, Poll, Voting, VotingError


@pytest.fixture
def voting() -> Iterator[Voting]:
    """Return an open question that only this machine can answer."""
    with Voting(Poll("Who <b>leads</b>?", ("n1", "n2", "</script>"))) as found:
        yield found


class Telephone:
    """A minimal browser that stores its cookie."""

    def __init__(self, voting: Voting) -> None:
        self.url = voting.url
        with urllib.request.urlopen(f"{self.url}/", timeout=60) as answer:
            self.page = answer.read().decode()
            self.cookie = answer.headers["Set-Cookie"].partition(";")[0]

    def vote(self, body: bytes) -> int:
        """Send a vote, and return the status of the response."""
        request = urllib.request.Request(f"{self.url}/vote", body, {"Cookie": self.cookie})
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return int(answer.status)
        except urllib.error.HTTPError as error:
            with error:
                return error.code


def test_a_telephone_has_one_vote_and_may_change_its_mind(voting: Voting) -> None:
    """If one of two phones votes twice, two votes count, and the projector shows the same."""
    one, other = Telephone(voting), Telephone(voting)
    assert [one.vote(b"0"), other.vote(b"0"), one.vote(b"1")] == [200, 200, 200]
    assert voting.counts() == {"n1": 1, "n2": 1, "</script>": 0}
    with urllib.request.urlopen(f"{voting.url}/counts", timeout=60) as answer:
        assert json.load(answer) == [1, 1, 0]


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
        assert all(voting.vote(str(number), 0) for number in range(MOST_VOTERS))
        assert not voting.vote("one more", 0)
        assert voting.vote("7", 1)
        assert voting.counts() == {"a": MOST_VOTERS - 1, "b": 1}


@pytest.mark.parametrize(
    ("question", "choices"),
    [(" ", ("a", "b")), ("?", ("a",)), ("?", ("a", "a")), ("?", tuple(map(str, range(13))))],
)
def test_a_question_that_nobody_can_answer_is_refused(
    question: str, choices: tuple[str, ...]
) -> None:
    """The error is raised before the vote starts."""
    with pytest.raises(VotingError, match=r"expected|the question is empty"):
        Poll(question, choices).checked()


def test_a_port_in_use_is_told(voting: Voting) -> None:
    """A second question on the same port raises an error with the address."""
    port = int(voting.url.rpartition(":")[2])
    with pytest.raises(VotingError, match=f"cannot listen on 127.0.0.1:{port}"):
        Voting(Poll("?", ("a", "b")), port=port)
