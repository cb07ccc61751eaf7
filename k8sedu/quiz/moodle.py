"""A quiz as Moodle XML: one category for each question, with all its variants.

A Moodle quiz then takes one random question from each category.

Source: Moodle, question/format/xml/format.php and question/format.php (create_category_path).
"""

from base64 import b64encode
from xml.etree import ElementTree as ET

from k8sedu.quiz.edition import QUESTION, VARIANT, Edition, Entry
from k8sedu.quiz.markup import add, document, paragraphs, png, question_html

FIGURE = "figure.png"
"""Students can see this name, so it must not reveal the variant."""


def write(edition: Edition) -> bytes:
    """Return the file that Moodle's question bank imports."""
    root = ET.Element("quiz")
    root.append(ET.Comment(f" k8sedu quiz {edition.code} "))
    figures = [
        [png(section.figure, edition.language) for section in variant.sections]
        for variant in edition.variants
    ]
    for number, entries in edition.pools():
        name = f"{edition.translate(QUESTION, number)} ({entries[0].question.kind})"
        # Without a context such as $course$, the path suits the question banks of every version.
        path = "/".join(part.replace("/", "//") for part in (edition.title, name))
        add(add(root, "question", type="category"), "category/text", path)
        for entry, variant_figures in zip(entries, figures, strict=True):
            title = f"{edition.title} · {name} · {_variant_name(edition, entry)}"
            root.append(_build_question(edition, entry, title, variant_figures[entry.section]))
    return document(root)


def _variant_name(edition: Edition, entry: Entry) -> str:
    """Pad the number, because the question bank sorts by name."""
    digits = len(str(len(edition.variants)))
    return edition.translate(VARIANT, str(entry.number).zfill(digits))


def _build_question(edition: Edition, entry: Entry, title: str, figure: bytes) -> ET.Element:
    element = ET.Element("question", type="multichoice")
    add(element, "name/text", title)
    text = add(element, "questiontext", format="html")
    add(text, "text", question_html(edition, entry, f"@@PLUGINFILE@@/{FIGURE}"))
    add(text, "file", b64encode(figure).decode(), name=FIGURE, path="/", encoding="base64")
    add(element, "defaultgrade", "1")
    add(element, "penalty", "0.3333333")
    add(element, "single", "true")
    add(element, "shuffleanswers", "true")
    add(element, "answernumbering", "ABCD")
    add(element, "showstandardinstruction", "0")
    reason = paragraphs(edition.translate(entry.question.right.reason))
    add(add(element, "incorrectfeedback", format="html"), "text", reason)
    for choice in entry.question.choices:
        answer = add(element, "answer", fraction="100" if choice.is_right else "0", format="html")
        add(answer, "text", paragraphs(edition.translate(choice.text)))
        add(add(answer, "feedback", format="html"), "text", paragraphs(edition.feedback(choice)))
    return element
