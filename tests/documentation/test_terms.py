"""The glossary has the field's terms, and authors can list those that no lesson teaches."""

from pathlib import Path

import pytest
from support import terms

from k8sedu.course import glossary, source


def test_every_term_is_in_the_glossary() -> None:
    """This holds even for a term that no lesson introduces yet."""
    entries = {term.name.en for term in glossary.terms()}
    assert [
        name for names in terms.listed().values() for name in names if name not in entries
    ] == []


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("Three of five are a **quorum**. Two quorums overlap.", ""),
        ("**Quorums** overlap.\n<!-- text keep -->\n1. A quorum decides.", ""),
        ("It needs a **majority (quorum)**. A quorum decides.", ""),
        ("A quorum decides. Three of five are a **quorum**.", "**quorum** is not used again"),
        ("Three of five are a quorum. Two quorums overlap.", "needs **quorum**"),
        ("**Is that a quorum?** A quorum decides.", "needs **quorum**"),
        ("## **quorum**\n| **quorum** | a majority |\nA quorum decides.", "needs **quorum**"),
        ("Bye.\n<!-- text keep -->\n- **quorum**: a quorum decides", "needs **quorum**"),
    ],
)
def test_only_an_introduction_in_prose_counts(body: str, expected: str) -> None:
    """A term in the title section, a heading, a table or a closing list is not introduced."""
    text = f"<!-- text title -->\n# Votes\nAbout the **quorum**.\n<!-- text body -->\n{body}"
    passages = list(terms.passages_of(source.parse(text, Path("votes.md")), "raft", "en"))
    assert terms.problem("quorum", ["raft"], passages, "en") == expected
    assert terms.problem("quorum", ["etcd"], passages, "en") == "needs **quorum**"
