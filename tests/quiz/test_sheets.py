"""The sheets and the key, as poppler reads them."""

import re
import subprocess
from dataclasses import replace

import matplotlib as mpl
import pytest
from support import quizzes
from support.needs import DRAWN_LANGUAGES, path_of

from k8sedu.quiz import make, sheets
from k8sedu.quiz.edition import Edition
from k8sedu.quiz.model import Text
from k8sedu.quiz.typesetting import Block, Span, width
from k8sedu.quiz.variants import TOPICS, combine_topics, topic_named, variants_of


def pages_of(content: bytes, edition: Edition) -> list[str]:
    """Return the text of each page, without spaces."""
    if edition.language == "zh" and mpl.__version_info__ < (3, 11):
        pytest.skip("before 3.11, matplotlib draws Chinese characters as outlines")
    read = subprocess.run(
        [path_of("poppler"), "-raw", "-", "-"], input=content, capture_output=True, check=True
    )
    return [re.sub(r"\s", "", page) for page in read.stdout.decode().split("\f")[:-1]]


def printed(edition: Edition, *texts: Text) -> str:
    """Return texts as `pages_of` returns them."""
    return re.sub(r"[\s`]", "", "".join(map(edition.translate, texts)))


def laid_out(edition: Edition, monkeypatch: pytest.MonkeyPatch) -> list[Block]:
    """Return the pages of the sheets on the shorter paper, without drawing them."""
    pages: list[Block] = []
    monkeypatch.setattr(sheets, "pdf", lambda blocks, *_: pages.extend(blocks))
    sheets.write(edition, "letter")
    return pages


@pytest.mark.needs("poppler")
def test_a_sheet_has_its_whole_variant_and_no_answer(edition: Edition) -> None:
    """The choices are in the order of the key's letters, and the seed is nowhere in the file."""
    content = sheets.write(edition, "letter")
    assert b"/MediaBox [ 0 0 612 792 ]" in content
    pages = pages_of(content, edition)
    for number, (variant, page) in enumerate(zip(edition.variants, pages, strict=True), 1):
        assert re.search(
            f"(Variant{number}Name|第{number}卷姓名).*{edition.sheet_code(variant)}", page
        )
        assert printed(edition, variant.situation, variant.listing) in page
        for asked in variant.questions:
            lettered = zip("ABCD", asked.choices, strict=True)
            choices = [text for letter, choice in lettered for text in (letter, choice.text)]
            assert printed(edition, asked.text, *choices) in page
            assert printed(edition, asked.right.reason) not in page
    assert str(edition.seed) not in "".join(pages) + content.decode("latin-1")


@pytest.mark.needs("poppler")
def test_the_key_has_letters_reasons_and_the_seed(edition: Edition) -> None:
    """Every choice is explained, and only the right one is checked."""
    text = "".join(pages_of(sheets.write_key(edition, "a4"), edition))
    assert str(edition.seed) in text
    assert edition.code in text
    for number, variant in enumerate(edition.variants, 1):
        letters = "".join(asked.letter for asked in variant.questions)
        assert re.search(f"(Variant{number}|第{number}卷){letters}", text)
        assert edition.sheet_code(variant) in text
        for asked in variant.questions:
            for letter, choice in zip("ABCD", asked.choices, strict=True):
                start = printed(edition, "✓" if choice.is_right else "✗", letter, choice.text, "—")
                reason = edition.feedback(choice) if choice.is_right else choice.reason
                assert start + printed(edition, reason) in text


@pytest.mark.parametrize("language", DRAWN_LANGUAGES)
@pytest.mark.parametrize("name", TOPICS)
def test_every_topic_fits_on_one_page(
    name: str, language: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No text leaves the margins, and no variant needs a second page."""
    pages = laid_out(Edition(topic_named(name), quizzes.drawn(name, 4), 1, language), monkeypatch)
    assert len(pages) == 4
    for span in (part for page in pages for part in page.parts if isinstance(part, Span)):
        text = f"`{span.text.rstrip()}`" if span.face == "code" else span.text.rstrip()
        assert span.x >= 56
        assert span.x + width(text, span.size, span.face) < 557, span
        assert 42 < span.y < 792 - 40


def test_a_long_variant_continues_on_another_page(
    edition: Edition, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No question is lost, and each page names its variant."""
    variant = edition.variants[0]
    long = replace(variant, questions=variant.questions * 5)
    pages = laid_out(edition._replace(variants=(long,)), monkeypatch)
    texts = [[part.text for part in page.parts if isinstance(part, Span)] for page in pages]
    assert len(pages) > 1
    assert all({"Variant 1", "第 1 卷"} & set(page) for page in texts)
    assert {f"{number}." for number in range(1, 21)} <= {text for page in texts for text in page}


def test_a_sheets_code_depends_on_its_questions(edition: Edition) -> None:
    """Another question or order of choices changes it; the language and other variants do not."""
    variant = edition.variants[0]
    first, *others = variant.questions
    code = edition.sheet_code(variant)
    for asked in (replace(first, text=others[0].text), replace(first, choices=first.choices[::-1])):
        assert edition.sheet_code(replace(variant, questions=(asked, *others))) != code
    assert edition._replace(language="zh", variants=(variant,)).sheet_code(variant) == code


def test_a_sheet_of_0_5_0_keeps_its_code() -> None:
    """The Chinese word for etcd's revision has changed since, but the questions are the same."""
    names = ("revisions", "transactions", "leases", "rollouts")
    exam = combine_topics([topic_named(name) for name in names])
    variant = next(variants_of(exam, 7))
    assert Edition(exam, (variant,), 7, "zh").sheet_code(variant) == "F1B204-E76E"


def test_each_topic_of_an_exam_has_its_own_page(monkeypatch: pytest.MonkeyPatch) -> None:
    """The questions are numbered across the topics, as in the key."""
    exam = make(["rollouts", "leases"], variants=1, seed=1)
    pages = laid_out(exam.edition("en"), monkeypatch)
    first, second = ({part.text for part in page.parts if isinstance(part, Span)} for page in pages)
    assert {"1.", "4.", "Page 1 of 2"} <= first - second
    assert {"5.", "8.", "Page 2 of 2"} <= second - first
