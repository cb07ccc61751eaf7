"""The reference pages cite their sources, and the lessons' links reach them."""

import re

import pytest
from support.lesson_texts import PAGE_LAWS

from k8sedu.course import glossary, reference_pages, source
from k8sedu.course.reader.copies import edition_in, home


@pytest.mark.parametrize("name", source.REFERENCES)
def test_the_page_keeps_the_laws(name: str) -> None:
    """`python tests/lessons/texts.py --reference NAME` prints the same problems."""
    page = source.read(source.REFERENCES[name])
    assert [problem for law in PAGE_LAWS for problem in law(page)] == []


@pytest.mark.parametrize(("language", "folder"), [("en", ""), ("zh", "zh/")])
def test_students_get_the_current_pages(language: str, folder: str) -> None:
    """Each page is copied with the lessons, and its notebook is what its source gives."""
    edition = edition_in(home())
    for file in reference_pages.FILES:
        expected = glossary.text_notebook(reference_pages.cells(file, language))
        is_same = edition[folder + file].read_text(encoding="utf-8") == expected
        assert is_same, f"{file} is out of date; `make notebooks` writes it"


@pytest.mark.parametrize("language", source.LANGUAGES)
def test_a_lesson_ends_with_links_to_headings(language: str) -> None:
    """Every page is linked, and has the anchor of each link."""
    lessons = map(source.read_lesson_source, source.names())
    ends = "".join(
        one.text(one.sections[-1], language) for one in lessons if one.sections[-1].texts
    )
    for file in reference_pages.FILES:
        html = glossary.text_html(reference_pages.cells(file, language))
        anchors = set(re.findall(rf"\({file}#([^)]*)", ends))
        assert anchors
        assert anchors <= set(re.findall(r'<div id="([^"]*)"', html))
