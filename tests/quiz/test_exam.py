"""Making and saving a quiz from Python."""

import re
import zipfile
from base64 import b64decode
from pathlib import Path
from typing import Any

import pytest

from k8sedu import K8sEduError, quiz
from k8sedu.quiz.markup import png
from k8sedu.quiz.replacing import read_variants


def test_without_a_seed_nobody_gets_the_same_quiz() -> None:
    """A student who repeats the lecturer's call gets another seed; only the seed gives the key."""
    first, second = quiz.make("rollouts", variants=2), quiz.make("rollouts", variants=2)
    assert first.seed != second.seed
    assert min(first.seed, second.seed) >= 10**17
    assert quiz.make("rollouts", variants=3, seed=first.seed).variants[:2] == first.variants
    assert str(first.seed) not in repr(first)


@pytest.mark.parametrize(
    ("name", "start"), [("a.pdf", b"%PDF"), ("a.XML", b"<?xml"), ("a.zip", b"PK")]
)
def test_a_seed_gives_the_same_file_in_the_format_of_its_suffix(
    name: str, start: bytes, tmp_path: Path
) -> None:
    """No date or random identifier gets into a file."""
    first, again, other = (
        quiz.make("rollouts", variants=1, seed=seed).save(tmp_path / f"{seed}{name}").read_bytes()
        for seed in (1, 1, 2)
    )
    assert first.startswith(start)
    assert first == again != other


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"topic": "raft"}, "unknown quiz topic 'raft', expected one of elections, "),
        ({"topic": []}, "expected one or more different topics"),
        ({"topic": ["leases", "leases"]}, "expected one or more different topics"),
        ({"seed": 400400400400400400}, "make its sheets and key with k8sedu 0.9.0"),
        ({"variants": 0}, "variants is 0, expected a whole number from 1"),
        ({"variants": 2.5}, "variants is 2.5, expected a whole number"),
        ({"variants": 501}, "the limit is 500 variants"),
        ({"seed": "spring"}, "seed is 'spring', expected a whole number"),
        ({"seed": 10**200}, "the limit is 100 digits"),
    ],
)
def test_wrong_settings_cost_one_sentence(settings: dict[str, Any], sentence: str) -> None:
    """The error names the cause."""
    with pytest.raises(K8sEduError, match=sentence):
        quiz.make(**{"topic": "rollouts", **settings})


def test_what_cannot_be_saved_is_refused(tmp_path: Path) -> None:
    """The error lists what is possible, and nothing is written."""
    exam = quiz.make("rollouts", variants=1, seed=1)
    with pytest.raises(K8sEduError, match=r"expected \.pdf \(paper\), \.xml \(Moodle\) or \.zip"):
        exam.save(tmp_path / "a.docx")
    with pytest.raises(K8sEduError, match=r"answer key as 'a\.xml', expected \.pdf"):
        exam.save_key(tmp_path / "a.xml")
    with pytest.raises(K8sEduError, match="unknown paper 'a3', expected 'a4' or 'letter'"):
        exam.save(tmp_path / "a.pdf", paper="a3")
    assert not list(tmp_path.iterdir())


def test_a_key_is_not_replaced_by_another(tmp_path: Path) -> None:
    """Neither by that of a new random seed, as when a cell runs again, nor by its own sheets."""
    exam = quiz.make("rollouts", variants=1)
    key = exam.save_key(tmp_path / "key.pdf")
    content = key.read_bytes()
    for save in (quiz.make("rollouts", variants=1).save_key, exam.save):
        with pytest.raises(K8sEduError, match="other questions or answers"):
            save(key)
    assert key.read_bytes() == content


def test_an_exam_combines_topics(tmp_path: Path) -> None:
    """In Moodle and Canvas, each question comes with the figure of its own topic and variant."""
    names = ["rollouts", "transactions"]
    exam = quiz.make(names, variants=2, seed=1)
    alone = [quiz.make(name, variants=2, seed=1).variants for name in names]
    assert exam.variants[1].questions == alone[0][1].questions + alone[1][1].questions
    first, second = ([png(one.figure, "en") for one in variants] for variants in alone)
    moodle = exam.save(tmp_path / "a.xml").read_bytes()
    assert list(map(b64decode, re.findall(rb'base64">(.*?)<', moodle))) == first * 4 + second * 4
    with zipfile.ZipFile(exam.save(tmp_path / "a.zip")) as package:
        sources = re.findall(r'%24/(.*?)"', package.read(package.namelist()[1]).decode())
        assert list(map(package.read, sources)) == first * 4 + second * 4
    assert [len(read_variants(path.read_bytes())) for path in tmp_path.iterdir()] == [2, 2]
