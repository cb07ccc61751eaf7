"""The reference pages: optional background, to which the lessons link at their end.

A page has one source in `sources/reference/`, in the format of a lesson but with only texts. Its
notebooks are in the lessons' folder, so the same links work in a checkout and in a student's copy.
"""

from html import escape

from k8sedu.course import source
from k8sedu.language import Words

TITLE = Words("Reference pages", "参考资料")
FILES = {source.REFERENCE_FILE.format(name): path for name, path in source.REFERENCES.items()}
"""The file name of a page's notebook → its source."""


def title(file: str) -> Words:
    """Return the title of a page."""
    first_section = source.read(FILES[file]).sections[0]
    return Words(*map(first_section.heading, source.LANGUAGES))


def cells(file: str, language: str) -> dict[str, str]:
    """Return the id and the Markdown of each section of a page."""
    page = source.read(FILES[file])
    return {section.id: page.text(section, language) for section in page.sections}


def links(language: str) -> str:
    """Return a line of HTML with a link to each page's notebook."""
    return " · ".join(f'<a href="{file}">{escape(title(file).in_(language))}</a>' for file in FILES)
