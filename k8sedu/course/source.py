"""Read the source of a lesson: one Markdown file with its code, and its texts in both languages.

A line `<!-- KIND ID OPTIONS -->` begins a section, which becomes one cell of the notebooks.

| kind | content | in the notebook |
|---|---|---|
| `text` | Markdown; its translation follows `<!-- zh -->` | a Markdown cell |
| `cell` | a block of Python | a cell that the reader may edit |
| `step` | Python, and its `TEXT` after `<!-- en -->`, `<!-- zh -->` | `lessons.step("ID")` |

The options are a slide type, `picture=ID` and `tag=NAME`. A line `<!-- note: ... -->` is for
authors, and `<!-- slide: ... -->` for the deck only. The course's own sources are in `sources/`;
docs/guides/lesson-writing.md has an example.
"""

import ast
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from itertools import product, takewhile
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote

from k8sedu.course.editions import newest_edition
from k8sedu.course.lesson_list import LESSONS
from k8sedu.course.own_material import (
    PICTURE,
    copy_name,
    embed_pictures,
    expand_macros,
    find_pictures,
)
from k8sedu.errors import K8sEduError
from k8sedu.markup import formulas
from k8sedu.text.decoding import decode

FOLDER = Path(__file__).parent / "sources"
REFERENCES = {path.stem: path for path in sorted(FOLDER.glob("reference/*.md"))}
REFERENCE_FILE = "reference_{}.ipynb"
KINDS = ("text", "cell", "step")
LANGUAGES = ("en", "zh")
SLIDES = ("slide", "subslide", "fragment", "skip", "notes", "same-slide")
BEGIN = "begin"
"""The id of the cell that is added after the title."""
MARKER = re.compile(r"<!--(.*)-->")
ID = re.compile(r"[A-Za-z0-9_-]{1,64}")
"""What the notebook format allows as the id of a cell."""
FENCED = re.compile(r"```python\n(.*)\n```", re.DOTALL)
LINK = re.compile(r"\[([^\]]*)\]\(lesson:([^)]*)\)")
"""`[text](lesson:NAME)`. A `#` in the text becomes the lesson's number, and no text its title."""
REFERENCE_LINK = re.compile(r"\[([^\]]*)\]\(reference:([^)#]*)#?([^)]*)\)")
"""`[text](reference:PAGE#SECTION)`; the text and the section are optional."""
ADDRESS = re.compile(r"\]\((https?://(?:[^()\s]|\([^()\s]*\))+)")
"""Captures the web address of a Markdown link, which may itself contain parentheses."""
FILE_NAME = re.compile(r"""["'(](?:\.\.?/)?((?:\w[\w .%-]{0,80}/)*\w[\w .%-]{0,80})(?=["')#])""")
"""Captures what may be a relative path in a string or a link: `"data/a.csv"`, `(../notes.pdf)`."""
SAME_ADDRESS = re.compile(r"\]\(same:([^)]*)\)")
"""`[论文](same:2)` links to the second web address in the section's English text."""


class SourceError(K8sEduError, ValueError):
    """Raised for a lesson's source that is missing or not written correctly."""


@dataclass(frozen=True)
class Section:
    """One section of a source."""

    kind: str
    id: str
    line: int
    code: str = ""
    code_line: int = 0
    """The line of the file on which the code begins."""
    texts: Mapping[str, str] = field(default_factory=dict)
    options: tuple[str, ...] = ()
    cues: Mapping[str, list[str]] = field(default_factory=dict)
    """Language → the lines that a slide shows instead of the key sentences."""

    @property
    def picture(self) -> str:
        """Return the id in the option `picture=ID` or `animation=ID`, or an empty string."""
        pairs = (option.partition("=") for option in self.options)
        return next((value for key, _, value in pairs if key in {"picture", "animation"}), "")

    @cached_property
    def calls(self) -> frozenset[str]:
        """Return the functions of `lessons` that a step calls, such as `ask`."""
        nodes = ast.walk(ast.parse(self.code)) if self.kind == "step" else ()
        called = (ast.unparse(node.func) for node in nodes if isinstance(node, ast.Call))
        return frozenset(
            name.removeprefix("lessons.") for name in called if name.startswith("lessons.")
        )

    @property
    def addresses(self) -> list[str]:
        """Return the web addresses to which the English text links, in order."""
        return ADDRESS.findall(self.texts.get("en", ""))

    def heading(self, language: str) -> str:
        """Return the heading with which the text begins, or an empty string."""
        heading = re.match(r"#+ +(.*)", self.texts.get(language, ""))
        return heading[1] if heading else ""


@dataclass(frozen=True)
class Source:
    """A lesson as its author wrote it."""

    path: Path
    sections: tuple[Section, ...]

    @property
    def name(self) -> str:
        """Return the name under which the reader's progress is stored."""
        return self.path.stem

    @property
    def is_ours(self) -> bool:
        """Return whether the lesson comes with the package."""
        return self.path.parent == FOLDER

    @property
    def edition(self) -> int:
        """Return the number of the edition. Only the course's lessons have more than one."""
        return newest_edition(self.name) if self.is_ours else 1

    @property
    def languages(self) -> tuple[str, ...]:
        """Return the languages in which the lesson is written."""
        return tuple(
            code for code in LANGUAGES if any(code in section.texts for section in self.sections)
        )

    @property
    def questions(self) -> tuple[str, ...]:
        """Return the ids of the questions, in order."""
        return tuple(section.id for section in self.sections if "ask" in section.calls)

    @property
    def tasks(self) -> tuple[str, ...]:
        """Return the ids of the tasks, in order."""
        return tuple(section.id for section in self.sections if "task" in section.calls)

    @property
    def required_ids(self) -> tuple[str, ...]:
        """Return the ids of the questions and tasks above `lessons.finish()`."""
        above = takewhile(lambda section: "finish" not in section.calls, self.sections)
        return tuple(section.id for section in above if section.calls & {"ask", "task"})

    def files(self) -> dict[str, Path]:
        """Return the pictures, and the files in the lesson's folder that a link or a string in its
        code names, each by its path in a student's folder.
        """
        files: dict[str, Path] = {}
        for section, language in product(self.sections, self.languages):
            text = section.texts.get(language, "")
            pictures = find_pictures(text, self.path, language).items()
            files |= {copy_name(self.path, language, name): file for name, file in pictures if file}
            for name in map(unquote, FILE_NAME.findall(PICTURE.sub("", text) + section.code)):
                files[name] = self.path.parent / name
        return {name: file for name, file in files.items() if file.is_file()}

    def step(self, name: str) -> Section:
        """Return the step with this id.

        Raises:
            SourceError: there is none.
        """
        for section in self.sections:
            if section.kind == "step" and section.id == name:
                return section
        raise SourceError(
            f"the lesson {self.name!r} has no step {name!r}; to restore the lesson, rename this"
            " notebook and run `k8sedu lab` again"
        )

    def text(self, section: Section, language: str) -> str:
        """Return the text of a section, with its links resolved and its pictures embedded.

        Raises:
            SourceError: a link names a reference page or a heading that does not exist.
        """
        location = f"{self.path}:{section.line}"
        text = LINK.sub(
            lambda link: _resolve_lesson_link(link[1], link[2], language), section.texts[language]
        )
        text = REFERENCE_LINK.sub(
            lambda link: _resolve_reference_link(link, language, location), text
        )
        text = SAME_ADDRESS.sub(lambda link: f"]({section.addresses[int(link[1]) - 1]})", text)
        if section.kind == "step":  # in the other sections, MathJax expands the macros
            prose = "".join(
                other.texts[language] for other in self.sections if other.kind == "text"
            )
            text = formulas.replace_formulas(
                text, lambda formula, _, **__: expand_macros(formula, prose)
            )
        return embed_pictures(text, self.path, language)

    def run(self, step: Section, language: str, names: dict[str, Any]) -> Any:
        """Run a step in the notebook's namespace. Return the value of its last line, unless that
        ends with a semicolon.
        """
        # With the lines of the source, a traceback shows the place that the author has to edit.
        tree = ast.increment_lineno(ast.parse(step.code), step.code_line - 1)
        # `exec` returns no value, so a final expression is taken out and evaluated separately.
        last: ast.expr = ast.Constant(None)
        if tree.body and isinstance(tree.body[-1], ast.Expr) and not step.code.endswith(";"):
            last = tree.body[-1].value
            tree.body.pop()
        if step.texts:
            names["TEXT"] = self.text(step, language)
        value = ast.fix_missing_locations(ast.Expression(last))
        exec(compile(tree, self.path, "exec", dont_inherit=True), names)
        return eval(compile(value, self.path, "eval", dont_inherit=True), names)


def _resolve_lesson_link(text: str, name: str, language: str) -> str:
    lesson = next(lesson for lesson in LESSONS if lesson.name == name)
    label = text.replace("#", str(lesson.number)) or lesson.title.in_(language)
    return f"[{label}]({lesson.file})"


def _resolve_reference_link(link: re.Match[str], language: str, location: str) -> str:
    text, name, section_id = link.groups()
    sections = read(REFERENCES[name]).sections if name in REFERENCES else ()
    headings = {section.id: section.heading(language) for section in sections}
    heading = headings.get(section_id or "title")
    if not heading:
        raise SourceError(f"{location}: {link[0]} leads to no heading of a reference page")
    # JupyterLab does not decode the anchor of a Chinese heading, so the link names the cell.
    return f"[{text or heading}]({REFERENCE_FILE.format(name)}#cell-id={section_id or 'title'})"


def names() -> list[str]:
    """Return the names of the lessons that have a source in the package."""
    return sorted(path.stem for path in FOLDER.glob("*.md"))


def read_lesson_source(name: str, edition: int | None = None) -> Source:
    """Return the source of one of the course's lessons, which must be in `edition`, if given.

    >>> read_lesson_source("raft_election").languages
    ('en', 'zh')

    Raises:
        SourceError: the course has no such lesson, or has it in another edition.
    """
    if name not in names():
        raise SourceError(f"the course has no lesson {name!r}: {FOLDER} has no {name}.md")
    newest = newest_edition(name)
    if edition in range(1, newest):
        raise SourceError(
            f"this notebook has an earlier edition of the lesson {name!r}: {edition}, expected"
            f" {newest}; run `k8sedu lab` to get the current lesson beside it"
        )
    if edition not in (None, newest):
        raise SourceError(
            f"the lesson {name!r} has no edition {edition!r}; the newest is {newest}. If this"
            " notebook is from a later release, upgrade k8sedu"
        )
    return read(FOLDER / f"{name}.md")


def read(path: Path) -> Source:
    """Read a source.

    Raises:
        SourceError: the file is missing or has a mistake; the message names the line.
    """
    try:
        data = path.read_bytes()
    except OSError as error:
        raise SourceError(f"{path}: cannot read the lesson's source: {error.strerror}") from error
    return parse(decode(data, str(path)), path)


@lru_cache(maxsize=64)
def parse(text: str, path: Path) -> Source:
    r"""Split the text of a source into its sections.

    >>> parse("<!-- text title -->\n# Votes", Path("votes.md")).sections[0].texts
    {'en': '# Votes'}
    """
    # Each group is one section: its own marker, followed by those of its languages.
    groups: list[list[_Part]] = []
    for part in _split_at_markers(text, path):
        if part.words[0] in KINDS:
            groups.append([])
        elif not groups:
            raise part.error("expected a first section such as <!-- text title --> before this")
        groups[-1].append(part)
    source = Source(path, tuple(map(_parse_section, groups)))
    _check_across_sections(source)
    return source


class _Part(NamedTuple):
    """A marker, and the lines up to the next one."""

    path: Path
    line: int
    words: list[str]
    """The words of the marker: a kind, an id and options, or only a language."""
    lines: list[str]
    cues: list[str]
    """The texts of the part's `<!-- slide: ... -->` lines."""

    @property
    def body(self) -> str:
        return "\n".join(self.lines).rstrip().lstrip("\n")

    def error(self, problem: str, below: int = 0) -> SourceError:
        """Return an error for the line that is `below` lines under the marker."""
        return SourceError(f"{self.path}:{self.line + below}: {problem}")


def _split_at_markers(text: str, path: Path) -> Iterator[_Part]:
    part = None
    # Editors do not show trailing spaces, so they mean nothing, not even Markdown's line break.
    lines = (line.rstrip() for line in re.split(r"\r\n?|\n", text))
    for number, line in enumerate(lines, 1):
        marker = MARKER.fullmatch(line)
        words = marker[1].split() if marker else []
        if words[:1] == ["note:"]:
            continue
        if part and words[:1] == ["slide:"]:
            part.cues.append(" ".join(words[1:]))
        elif marker:
            if part:
                yield part
            part = _Part(path, line=number, words=words, lines=[], cues=[])
            if not words or not (words[0] in KINDS or " ".join(words) in LANGUAGES):
                raise part.error(
                    f"unknown marker {line.strip()}; expected text, cell or step with an id, or"
                    " en, zh, slide: or note:"
                )
        elif part:
            part.lines.append(line)
            _check_links(part, line, number)
        elif line.strip():
            raise SourceError(f"{path}:{number}: expected <!-- text title --> before this line")
    if part:
        yield part


def _check_links(part: _Part, line: str, number: int) -> None:
    for _, name in LINK.findall(line):
        if all(lesson.name != name for lesson in LESSONS):
            raise part.error(f"the course has no lesson {name!r} to link to", number - part.line)


def _parse_section(parts: list[_Part]) -> Section:
    head, *translations = parts
    kind = head.words[0]
    name = head.words[1] if len(head.words) > 1 else ""
    options = head.words[2:]
    if not ID.fullmatch(name):
        raise head.error(f"expected an id of letters, digits, - and _ after {kind!r}")
    for option in options:
        if option not in SLIDES and not re.fullmatch(r"(?:tag|picture|animation)=\S+", option):
            raise head.error(
                f"unknown option {option!r}; expected {', '.join(SLIDES)},"
                f" picture=ID, animation=ID or tag=NAME"
            )
    texts = {"en": head.body} if kind == "text" and head.body else {}
    for part in translations:
        if kind == "cell":
            raise part.error(f"the cell {name!r} cannot have a text; make it a step")
        language = part.words[0]
        if language in texts or not part.body:
            raise part.error(f"expected exactly one text in {language!r} for {name!r}")
        texts[language] = part.body
    code, code_line = ("", 0) if kind == "text" else _extract_code(head)
    cues = {"en": head.cues} | {part.words[0]: part.cues for part in translations}
    section = Section(
        kind,
        id=name,
        line=head.line,
        code=code,
        code_line=code_line,
        texts=texts,
        options=tuple(options),
        cues=cues,
    )
    _check_text(section, head)
    for number in SAME_ADDRESS.findall("\n".join(texts.values())):
        if not number.isdecimal() or not 1 <= int(number) <= len(section.addresses):
            raise head.error(f"the English text of {name!r} has no web link number {number}")
    return section


def _extract_code(head: _Part) -> tuple[str, int]:
    """Return the code of a section, and the line on which it begins."""
    fenced = FENCED.fullmatch(head.body)
    if fenced is None:
        raise head.error("expected one block from ```python to ``` below this line, and no prose")
    code = fenced[1].rstrip()
    fence_index = next(index for index, line in enumerate(head.lines) if line)
    line_offset = fence_index + 2  # skip the marker and the fence
    # A visible cell may contain Jupyter's commands, which are not Python.
    if head.words[0] == "step" or not re.search(r"(?m)^\s*[%!]", code):
        try:
            ast.parse(code)
        except SyntaxError as error:
            raise head.error(error.msg, line_offset + (error.lineno or 1) - 1) from error
    return code, head.line + line_offset


def _check_text(section: Section, head: _Part) -> None:
    if section.kind == "text" and not section.texts:
        raise head.error(f"the text {section.id!r} is empty")
    if section.kind == "cell" and re.search(r"\blessons\.(ask|task)\(", section.code):
        raise head.error(f"the cell {section.id!r} would show its answer; make it a step")
    if section.kind != "step":
        return
    nodes = list(ast.walk(ast.parse(section.code)))
    uses_text = any(isinstance(node, ast.Name) and node.id == "TEXT" for node in nodes)
    if uses_text and not section.texts:
        raise head.error(f"the step {section.id!r} uses TEXT, so it needs <!-- en --> and a text")
    if section.texts and not uses_text:
        raise head.error(f"the step {section.id!r} has a text, but its code does not use TEXT")
    called = [ast.unparse(node.func) for node in nodes if isinstance(node, ast.Call)]
    if called.count("lessons.ask") + called.count("lessons.task") > 1:
        raise head.error(f"the step {section.id!r} has several questions or tasks, expected one")


def _check_across_sections(source: Source) -> None:
    if not source.sections or source.sections[0].kind != "text":
        line = source.sections[0].line if source.sections else 1
        raise SourceError(
            f"{source.path}:{line}: expected <!-- text title --> as the first section"
        )
    id_owners = {BEGIN: "the cell that begins the lesson"}
    languages = source.languages
    for section in source.sections:
        location = f"{source.path}:{section.line}"
        if section.id in id_owners:
            raise SourceError(
                f"{location}: the id {section.id!r} belongs to {id_owners[section.id]}"
            )
        id_owners[section.id] = f"the section on line {section.line}"
        if section.picture not in {"", *(other.id for other in source.sections if other.code)}:
            raise SourceError(f"{location}: there is no step or cell {section.picture!r} to show")
        for language in languages:
            if section.texts and language not in section.texts:
                raise SourceError(
                    f"{location}: {section.id!r} lacks <!-- {language} --> and its text"
                )
