"""The QTI package, read from its manifest and scored by the rules of QTI 1.2."""

import io
import re
from html import unescape
from urllib.parse import unquote
from xml.etree import ElementTree as ET
from zipfile import ZipFile

from k8sedu.quiz import qti
from k8sedu.quiz.edition import Edition


def seen(element: ET.Element) -> str:
    """Return the first text in an element as a browser shows it, with backticks around code."""
    html = element.findtext(".//{*}mattext[@texttype='text/html']", "")
    return unescape(re.sub("<[^>]*>", "", re.sub("</?code>", "`", html)))


def assessment_of(package: ZipFile) -> ET.Element:
    """Return the assessment that the manifest names."""
    manifest = ET.fromstring(package.read("imsmanifest.xml"))
    (file,) = manifest.findall(".//{*}resource[@type='imsqti_xmlv1p2']/{*}file")
    return ET.fromstring(package.read(file.attrib["href"]))


def answered(item: ET.Element, label: str) -> tuple[int, list[str]]:
    """Return the score and the feedback for a response, as a platform computes them."""
    (response,) = item.findall("{*}presentation/{*}response_lid")
    replies = {reply.get("ident"): seen(reply) for reply in item.findall("{*}itemfeedback")}
    score, shown = 0, []
    for rule in item.findall("{*}resprocessing/{*}respcondition"):
        (condition,) = rule.findall("{*}conditionvar/*")
        is_equal = (condition.get("respident"), condition.text) == (response.get("ident"), label)
        if is_equal or condition.tag.endswith("}other"):
            score = int(rule.findtext("{*}setvar[@varname='SCORE']", score))
            shown += [replies[link.get("linkrefid")] for link in rule.findall("{*}displayfeedback")]
            if rule.get("continue") != "Yes":
                break
    return score, shown


def test_each_group_picks_one_variant_and_scores_it(edition: Edition) -> None:
    """Only the right choice earns points; a wrong one gets its reason, then the right one's."""
    groups = assessment_of(ZipFile(io.BytesIO(qti.write(edition)))).findall(
        ".//{*}section/{*}section"
    )
    assert len(groups) == len(edition.variants[0].questions)
    for index, group in enumerate(groups):
        assert group.findtext("{*}selection_ordering/{*}selection/{*}selection_number") == "1"
        for variant, item in zip(edition.variants, group.findall("{*}item"), strict=True):
            asked = variant.questions[index]
            texts = (variant.situation, variant.listing, asked.text)
            assert seen(item) == "".join(map(edition.translate, texts))
            labels = item.findall(".//{*}response_label")
            for choice, label in zip(asked.choices, labels, strict=True):
                assert seen(label) == edition.translate(choice.text)
                own = edition.feedback(choice)
                wrong = (0, [own, edition.translate(asked.right.reason)])
                expected = (100, [own]) if choice.is_right else wrong
                assert answered(item, label.attrib["ident"]) == expected


def test_the_package_is_complete(edition: Edition) -> None:
    """The manifest lists every file, each item finds its figure, and no identifier is repeated."""
    package = ZipFile(io.BytesIO(qti.write(edition)))
    manifest = ET.fromstring(package.read("imsmanifest.xml"))
    listed = [file.attrib["href"] for file in manifest.findall(".//{*}file")]
    assert sorted(package.namelist()) == sorted([*listed, "imsmanifest.xml"])
    assessment = assessment_of(package)
    assert f"{assessment[0].get('ident')}/assessment_meta.xml" in listed
    items = assessment.findall(".//{*}item")
    assert len({item.get("ident") for item in items}) == len(items)
    figures = []
    for item in items:
        (source,) = re.findall('<img src="([^"]+)" alt="[^"]', item.findtext(".//{*}mattext", ""))
        figures.append(package.read(unquote(source).removeprefix("$IMS-CC-FILEBASE$/")))
    assert figures == figures[:2] * 4
    assert figures[0] != figures[1]
