"""Moodle XML, read by the paths that Moodle's importer uses (question/format/xml/format.php)."""

import io
import re
from base64 import b64decode
from html import unescape
from xml.etree import ElementTree as ET

from PIL import Image

from k8sedu.quiz import moodle
from k8sedu.quiz.edition import Edition


def seen(html: str | None) -> str:
    """Return what a browser shows, with backticks around code."""
    return unescape(re.sub("<[^>]*>", "", re.sub("</?code>", "`", html or "")))


def imported(edition: Edition) -> dict[str, list[ET.Element]]:
    """Return the questions of each category. A category applies to the questions after it."""
    content = moodle.write(edition)
    assert content.startswith(b"<?xml ")
    bank: dict[str, list[ET.Element]] = {}
    for element in ET.fromstring(content).findall("question"):
        if element.get("type") == "category":
            bank[element.findtext("category/text", "")] = []
        else:
            bank[next(reversed(bank))].append(element)
    return bank


def test_each_question_has_a_category_with_all_its_variants(edition: Edition) -> None:
    """Only the right choice earns points, and every choice has its own feedback."""
    bank = imported(edition)
    assert {path.split("/")[0] for path in bank} == {edition.title}
    assert len(bank) == len(edition.variants[0].questions)
    for index, elements in enumerate(bank.values()):
        for variant, element in zip(edition.variants, elements, strict=True):
            asked = variant.questions[index]
            assert (element.get("type"), element.findtext("single")) == ("multichoice", "true")
            texts = (variant.situation, variant.listing, asked.text)
            assert seen(element.findtext("questiontext/text")) == "".join(
                map(edition.translate, texts)
            )
            for choice, answer in zip(asked.choices, element.findall("answer"), strict=True):
                assert seen(answer.findtext("text")) == edition.translate(choice.text)
                assert answer.get("fraction") == ("100" if choice is asked.right else "0")
                feedback = seen(answer.findtext("feedback/text"))
                assert feedback.endswith(edition.translate(choice.reason))
                assert feedback.startswith(("Correct", "正确")) == choice.is_right


def test_a_question_brings_its_own_figure(edition: Edition) -> None:
    """The image is embedded under the name that the text uses, and has its description."""
    elements = next(iter(imported(edition).values()))
    files = set()
    for variant, element in zip(edition.variants, elements, strict=True):
        html = element.findtext("questiontext/text", "")
        ((name, alt),) = re.findall(r'<img src="@@PLUGINFILE@@/([^"]+)" alt="([^"]+)"', html)
        assert unescape(alt) == edition.translate(variant.description)
        file = b64decode(element.findtext(f"questiontext/file[@name='{name}'][@path='/']", ""))
        picture = Image.open(io.BytesIO(file)).convert("L")
        assert picture.size == (2 * variant.figure.width, 2 * variant.figure.height)
        darkest, lightest = picture.getextrema()
        assert (darkest < 64, lightest) == (True, 255)
        files.add(file)
    assert len(files) == len(elements)
