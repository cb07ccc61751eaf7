"""A quiz as a QTI 1.2 package for Canvas: one question group for each question, which picks one
variant.

Canvas updates a quiz that it has imported before if the identifiers are the same, so they contain
the code and the language of the edition.

Source: IMS Question & Test Interoperability 1.2.1 (ims_qtiasiv1p2p1.dtd), and the packages that
Canvas exports, for its extensions.
"""

import io
import zipfile
from collections.abc import Iterable
from xml.etree import ElementTree as ET

from k8sedu.quiz.edition import QUESTION, VARIANT, Edition, Entry
from k8sedu.quiz.markup import add, document, paragraphs, png, question_html

RESPONSE = "response1"
INCORRECT = "general_incorrect_fb"
"""By this name, Canvas recognizes the feedback for any wrong answer."""


def write(edition: Edition) -> bytes:
    """Return the ZIP file that Canvas imports."""
    name = _make_identifier(edition)
    figures = {
        _figure_path(edition, number, index): png(section.figure, edition.language)
        for number, variant in enumerate(edition.variants, 1)
        for index, section in enumerate(variant.sections)
    }
    manifest = document(_build_manifest(name, figures))
    assessment = document(_build_assessment(edition))
    settings = document(_build_settings(edition))
    members = {
        "imsmanifest.xml": manifest,
        f"{name}/{name}.xml": assessment,
        f"{name}/assessment_meta.xml": settings,
        **figures,
    }
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        for path, content in members.items():
            member = zipfile.ZipInfo(path)  # has a fixed date, so the same seed gives the same file
            member.external_attr = 0o644 << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED)
    return file.getvalue()


def _make_identifier(edition: Edition) -> str:
    return f"k8sedu_{edition.code}_{edition.language}"


def _figure_path(edition: Edition, number: int, section: int) -> str:
    name = f"{number}-{section}" if section else number
    return f"{_make_identifier(edition)}_figures/{name}.png"


def _build_manifest(name: str, figures: Iterable[str]) -> ET.Element:
    namespace = "http://www.imsglobal.org/xsd/imsccv1p1/imscp_v1p1"
    root = ET.Element("manifest", identifier=f"{name}_manifest", xmlns=namespace)
    metadata = add(root, "metadata")
    add(metadata, "schema", "IMS Content")
    add(metadata, "schemaversion", "1.1.3")
    add(root, "organizations")
    resources = add(root, "resources")
    quiz = add(resources, "resource", identifier=name, type="imsqti_xmlv1p2")
    add(quiz, "file", href=f"{name}/{name}.xml")
    add(quiz, "dependency", identifierref=f"{name}_settings")
    settings_type = "associatedcontent/imscc_xmlv1p1/learning-application-resource"
    attachments = [("settings", settings_type, f"{name}/assessment_meta.xml")]
    attachments += [
        (f"figure_{number}", "webcontent", path) for number, path in enumerate(figures, 1)
    ]
    for suffix, kind, path in attachments:
        resource = add(resources, "resource", identifier=f"{name}_{suffix}", type=kind, href=path)
        add(resource, "file", href=path)
    return root


def _build_settings(edition: Edition) -> ET.Element:
    """Return the settings of an exam: unpublished, one attempt, and no results for students, who
    could pass them on.
    """
    namespace = "http://canvas.instructure.com/xsd/cccv1p0"
    root = ET.Element("quiz", identifier=_make_identifier(edition), xmlns=namespace)
    settings = {
        "title": edition.title,
        "shuffle_answers": "true",
        "hide_results": "always",
        "quiz_type": "assignment",
        "points_possible": str(len(edition.variants[0].questions)),
        "show_correct_answers": "false",
        "allowed_attempts": "1",
        "available": "false",
    }
    for tag, value in settings.items():
        add(root, tag, value)
    return root


def _build_assessment(edition: Edition) -> ET.Element:
    name = _make_identifier(edition)
    root = ET.Element("questestinterop", xmlns="http://www.imsglobal.org/xsd/ims_qtiasiv1p2")
    assessment = add(root, "assessment", ident=name, title=edition.title)
    _add_fields(add(assessment, "qtimetadata"), cc_maxattempts="1")
    groups = add(assessment, "section", ident="root_section")
    for number, entries in edition.pools():
        title = f"{edition.translate(QUESTION, number)} ({entries[0].question.kind})"
        group = add(groups, "section", ident=f"{name}_{number}", title=title)
        selection = add(group, "selection_ordering/selection")
        add(selection, "selection_number", "1")
        add(selection, "selection_extension/points_per_item", "1")
        for entry in entries:
            item_title = f"{title} · {edition.translate(VARIANT, entry.number)}"
            item = add(group, "item", ident=f"{name}_{number}_{entry.number}", title=item_title)
            _fill_item(item, edition, entry)
    return root


def _fill_item(item: ET.Element, edition: Edition, entry: Entry) -> None:
    choices = {str(label): choice for label, choice in enumerate(entry.question.choices, 1001)}
    _add_fields(
        add(item, "itemmetadata/qtimetadata"),
        question_type="multiple_choice_question",
        points_possible="1",
        original_answer_ids=",".join(choices),
    )
    presentation = add(item, "presentation")
    source = f"%24IMS-CC-FILEBASE%24/{_figure_path(edition, entry.number, entry.section)}"
    _add_html(presentation, question_html(edition, entry, source))
    response = add(presentation, "response_lid", ident=RESPONSE, rcardinality="Single")
    choice_list = add(response, "render_choice")
    for label, choice in choices.items():
        _add_html(
            add(choice_list, "response_label", ident=label),
            paragraphs(edition.translate(choice.text)),
        )
    right = next(label for label, choice in choices.items() if choice.is_right)
    item.append(_build_scoring_rules(choices, right))
    replies = {f"{label}_fb": edition.feedback(choice) for label, choice in choices.items()}
    replies[INCORRECT] = edition.translate(entry.question.right.reason)
    for name, text in replies.items():
        _add_html(add(add(item, "itemfeedback", ident=name), "flow_mat"), paragraphs(text))


def _build_scoring_rules(labels: Iterable[str], right: str) -> ET.Element:
    """Return the rules that a platform applies in order: feedback, then the score."""
    rules = ET.Element("resprocessing")
    add(rules, "outcomes/decvar", maxvalue="100", minvalue="0", varname="SCORE", vartype="Decimal")
    for label in labels:
        rule = _add_rule(rules, label, continues="Yes")
        add(rule, "displayfeedback", feedbacktype="Response", linkrefid=f"{label}_fb")
    add(_add_rule(rules, right, continues="No"), "setvar", "100", action="Set", varname="SCORE")
    otherwise = _add_rule(rules, None, continues="Yes")
    add(otherwise, "displayfeedback", feedbacktype="Response", linkrefid=INCORRECT)
    return rules


def _add_rule(rules: ET.Element, label: str | None, *, continues: str) -> ET.Element:
    rule = ET.SubElement(rules, "respcondition", {"continue": continues})
    if label is None:
        add(rule, "conditionvar/other")
    else:
        add(rule, "conditionvar/varequal", label, respident=RESPONSE)
    return rule


def _add_fields(metadata: ET.Element, **fields: str) -> None:
    for label, value in fields.items():
        field = add(metadata, "qtimetadatafield")
        add(field, "fieldlabel", label)
        add(field, "fieldentry", value)


def _add_html(parent: ET.Element, html: str) -> None:
    add(parent, "material/mattext", html, texttype="text/html")
