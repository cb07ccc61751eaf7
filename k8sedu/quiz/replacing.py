"""Refuse to replace the file of an exam with other questions or answers, because its sheets may be
printed already.

Files are compared by their variants and not by their bytes, which also depend on the paper, the
fonts and the release that a key names. A new file may add variants after the existing ones.
"""

import re
import zlib
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree as ET

from k8sedu.language import plural
from k8sedu.outputs.kinds import MOODLE_QUIZ, QTI_QUIZ, QUIZ_PDF, member
from k8sedu.quiz.model import QuizError

PDF_STREAM = re.compile(rb"\bstream\n(.*?)\nendstream", re.DOTALL)
PDF_STRING = re.compile(rb"\(((?:\\.|[^\\()])*)\)", re.DOTALL)
SHEET_CODE = re.compile(rb"[0-9A-F]{6}-[0-9A-F]{4}")


def check_replacement(path: Path, content: bytes, *, may_drop_variants: bool = False) -> None:
    """Make sure that `content` has the variants of the exam at `path`, if there is one.

    Raises:
        QuizError: a variant would change or be lost.
    """
    existing = read_variants(path.read_bytes()) if path.is_file() else None
    if existing is None:
        return
    new = read_variants(content) or []
    if not existing or existing[: len(new)] != new[: len(existing)]:
        raise QuizError(
            f"{path} has other questions or answers than the new quiz, and is never replaced; use"
            " another folder, or move that file away"
        )
    if len(existing) > len(new) and not may_drop_variants:
        raise QuizError(
            f"{path} has {plural(len(existing), 'variant')}, but the new quiz has only {len(new)};"
            f" ask for at least {len(existing)}, or use another folder"
        )


def read_variants(content: bytes) -> list[object] | None:
    """Return a value for each variant that differs whenever its questions or answers do. The list
    is empty if the variants cannot be read, and None if the file is not a quiz.
    """
    try:
        if QUIZ_PDF.has_form(content):
            return _read_pdf(content)
        if MOODLE_QUIZ.has_form(content):
            return _read_moodle(content)
        if QTI_QUIZ.has_form(content):
            return _read_qti(content)
    except ET.ParseError, ValueError:
        return []
    return None


def _read_pdf(content: bytes) -> list[object]:
    """Return the codes of the sheets. A code covers the order of the choices, which, with the seed,
    decides the right letters.
    """
    strings: list[bytes] = []
    for stream in PDF_STREAM.findall(content):
        with suppress(zlib.error):  # only pages matter, and those are compressed
            strings += PDF_STRING.findall(zlib.decompress(stream))
    text = b"".join(strings)
    is_key = b"--seed" in text
    return [(code, is_key) for code in dict.fromkeys(SHEET_CODE.findall(text))]


def _read_moodle(content: bytes) -> list[object]:
    pools: list[list[object]] = []
    for question in ET.fromstring(content):
        if question.get("type") == "category" or not pools:
            pools.append([])
            continue
        answers = [
            (answer.findtext("text"), answer.get("fraction")) for answer in question.iter("answer")
        ]
        pools[-1].append((question.findtext("questiontext/text"), answers))
    return list(zip(*pools, strict=True))


def _read_qti(content: bytes) -> list[object]:
    manifest = ET.fromstring(member(content, "imsmanifest.xml"))
    name = manifest.get("identifier", "").removesuffix("_manifest")
    assessment = ET.fromstring(member(content, f"{name}/{name}.xml"))
    pools = [
        [_read_qti_item(item) for item in group.findall("{*}item")]
        for group in assessment.findall("{*}assessment/{*}section/{*}section")
    ]
    return list(zip(*pools, strict=True))


def _read_qti_item(item: ET.Element) -> list[str | None]:
    """Return the question, its choices, and the labels in its scoring rules."""
    texts = item.findall("{*}presentation//{*}mattext")
    labels = item.findall("{*}resprocessing//{*}varequal")
    return [element.text for element in (*texts, *labels)]
