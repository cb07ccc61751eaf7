"""Tests for templates: each one reads exactly the text that it can write."""

import pytest

from k8sedu.language import Words
from k8sedu.text.templates import translate_by_template, values_of


@pytest.mark.parametrize(
    ("template", "values"),
    [
        ("node(s) were unschedulable", {}),
        ("taint {{{key}: {value}}}", {"key": "gpu", "value": ""}),
        ('"{name}" exceeds "{size}". ', {"name": "a.b", "size": "1Ki"}),
        ("{first}\n{second}", {"first": "*", "second": "two\nlines"}),
    ],
)
def test_a_template_reads_what_it_has_written(template: str, values: dict[str, str]) -> None:
    """Brackets, asterisks, empty values and line breaks are read back unchanged."""
    assert values_of(template, template.format(**values)) == values


def test_a_template_reads_the_whole_text() -> None:
    """A message that only contains the template's text does not match."""
    assert values_of("Too many pods", "1 Too many pods") is None
    assert values_of("pod {name} is gone", "pod web is gone.") is None


def test_a_table_has_no_words_for_an_unknown_text() -> None:
    """For unknown text, the result is None, and the view decides what to show."""
    table = {"lost {name}": Words("{name} is lost", "{name} 丢失")}
    assert translate_by_template("lost web", table) == Words("web is lost", "web 丢失")
    assert translate_by_template("found web", table) is None
