"""What can be said about the sentences without a run, and how the audit recognizes them."""

import re
from functools import cache

import pytest
from transcripts.files import list_transcripts, read_outputs

from k8sedu.sim import outcomes
from k8sedu.sim.vocabulary import vocabulary_of
from sentences.subject import NAMES, load_subject
from sentences.templates import Template, TextIndex, list_templates

SYSTEMS = (
    "raft",
    "etcd",
    "protocol",
    "borg",
    "kube",
    "kube.scheduler",
    "kube.proxy",
    "kube.kubelet",
)
PREDICTION = re.compile(
    r"\b(will(?! do\b)|won't|(?<!as )(?<!too )soon|shortly|is about to|going to)\b|即将|将会|马上就"
)


@cache
def index_transcripts():
    return TextIndex(line for path in list_transcripts() for line in read_outputs(path))


def list_sentences(name):
    subject, _ = load_subject(name)
    return list_templates(subject.files, subject.skipped_files)


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_outcome_of_a_line_has_a_transcript(system):
    """Each reason that a system gives for a line's outcome can be read next to its script."""
    reasons = {**outcomes.REASONS, **vocabulary_of(system).reasons}
    missing = [
        code
        for code, words in reasons.items()
        if not index_transcripts().find_texts(Template("", 0, *words))
    ]
    assert missing == []


@pytest.mark.parametrize("name", NAMES)
def test_no_sentence_speaks_of_the_future(name):
    """A sentence reports the run, or states a rule. Another fault could undo any prediction."""
    predictions = [
        f"{template.file}:{template.line}: {template.en}"
        for template in list_sentences(name)
        if PREDICTION.search(f"{template.en} {template.zh}")
    ]
    assert predictions == []


@pytest.mark.parametrize(
    ("english", "text", "is_found"),
    [
        ("**{n} crashes:** its log is kept.", "n1 crashes: its log is kept.", True),
        ("its log is kept", "n1 crashes. Its log is kept", True),
        ("{count} Pod{s} wait for a node", "2 Pods wait for a node", True),
        ("{n} crashes: its log is kept.", "n1 crashes: its log is lost.", False),
        ("{a} votes for {b} in term {t}", "In term 2, n1 votes for n2", False),
    ],
)
def test_a_sentence_is_recognized_by_its_fixed_words(english, text, is_found):
    """Emphasis, capitals and fields do not matter, but the order of the words does."""
    assert TextIndex([text]).find_texts(Template("", 0, english, "")) == [text] * is_found
