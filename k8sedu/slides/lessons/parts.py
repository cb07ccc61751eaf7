"""Read a lesson that has run as a sequence of texts, pictures, questions and tasks."""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from html import unescape
from typing import Any

from k8sedu.course.source import Section, Source
from k8sedu.course.steps.forms import substitute_values
from k8sedu.course.steps.instructions import cells_to_edit
from k8sedu.markup import formulas
from k8sedu.markup.notebook import HIDDEN_INPUT, HIDDEN_OUTPUT, LEFT_OUT, Cell, Notebook
from k8sedu.web.pages.outputs import CARD, FOLD, render_draft_outputs

type Output = Mapping[str, Any]
ONE_TEXT = re.compile(r"""\w+ \+?= (("{3}|'{3}|")(?:(?!\2).)*\2)""", re.DOTALL)
"""The assignment of one string, such as `manifest = "kind: Pod"`; group 1 is the literal."""
POSES_TEXT = re.compile(r"lessons\.(?:ask|task)\(\s*TEXT\s*[,)]")
DEFINITION = re.compile(r"(?:@.*\n)*(?:def|class) .*(?:\n(?: .*)?)*")
"""One function or class, with its decorators and its indented body."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Part:
    """One thing that a lesson shows."""

    kind: str
    """text, facts, notes, picture, printout, question, answer, task or solution."""
    cell: str
    text: str = ""
    cues: Sequence[str] = ()
    """The words that the author has chosen for the slide."""
    picture: str = ""
    """The id of the section whose picture the author has chosen for the slide."""
    plays: bool = False
    """Whether the chosen picture plays as an animation, instead of showing its last step."""
    question: str = ""
    """The id that a question shares with its answer."""
    step: str = ""
    """The id of the step that has posed a question or a task."""
    values: Mapping[str, str] = field(default_factory=dict)
    """What a run has found for each `{name}` in the text."""
    output: Output | None = None
    code: str = ""
    """The code with which a task begins, or its solution as Markdown."""
    terminal: Sequence[Sequence[str]] = ()
    """The commands of a solution, each with its output."""

    @property
    def marks(self) -> Mapping[str, Any]:
        """What `pictures.show_film` says about an animation."""
        return dict((self.output or {}).get("metadata", {}))

    @property
    def is_walkthrough(self) -> bool:
        """Whether this is an animation that brings its own sentences."""
        return "is_walkthrough" in self.marks

    @property
    def still(self) -> Part:
        """The same part, with the last picture of its animation."""
        if "still" not in self.marks:
            return self
        data = {"text/html": self.marks["still"]}
        return replace(self, output={"output_type": "display_data", "data": data})


def read_parts(
    notebook: Notebook, outputs: Mapping[str, Sequence[Output]], lesson: Source, language: str
) -> list[Part]:
    """Return the parts in order. The pictures of an answer or a solution come just before it."""
    sections = {section.id: section for section in lesson.sections}
    unsolved = {cell.id for task in lesson.sections for cell in cells_to_edit(lesson, task)}
    parts: list[Part] = []
    for cell in notebook.cells:
        base_part = Part(kind="text", cell=cell.id)
        is_skipped = cell.is_marked_as("skip", *LEFT_OUT, *HIDDEN_OUTPUT)
        is_notes = cell.is_marked_as("notes")
        if section := sections.get(cell.id):
            base_part = replace(
                base_part, cues=section.cues.get(language, ()), picture=section.picture
            )
            base_part = replace(base_part, plays=f"animation={section.picture}" in section.options)
            # A lecturer's copy of the notebook may be older than these options.
            is_notes |= "notes" in section.options
            if "task" in section.calls:  # its cell is always marked `skip`, for other programs
                is_skipped = False
            is_skipped |= "skip" in section.options
            is_skipped |= bool(section.calls & {"finish", "overview"})
        if is_skipped:
            continue
        if cell.kind == "markdown":
            kind = "notes" if is_notes else "text"
            parts.append(replace(base_part, kind=kind, text=cell.source))
        elif cell.id in unsolved:
            # Of a cell that students must edit, keep only animations, which alone have "steps".
            # They show the problem, such as a counterexample.
            parts += [
                part
                for part in _read_outputs(base_part, outputs.get(cell.id, ()))
                if "steps" in part.marks
            ]
        elif results := list(_read_outputs(base_part, outputs.get(cell.id, ()))):
            parts += results
        elif parts and parts[-1].kind == "text" and _is_discussed_code(cell):
            parts[-1] = replace(parts[-1], text=f"{parts[-1].text}\n\n{write_listing(cell.source)}")
    # The outputs may be older than the words; see `running`.
    texts = {
        section.id: lesson.text(section, language)
        for section in lesson.sections
        if only_poses_text(section)
    }
    parts = [
        replace(part, text=_fill_in(texts.get(part.step, part.text), part.values))
        if part.step
        else part
        for part in parts
    ]
    return list(_add_missing_answers(parts))


def only_poses_text(step: Section) -> bool:
    """Return whether a step does nothing with its text but ask it or set it as a task."""
    return step.code.count("TEXT") == 1 and bool(POSES_TEXT.search(step.code))


def _fill_in(markdown: str, values: Mapping[str, object]) -> str:
    # In a formula, only double braces stand for a value. So single braces are hidden as HTML
    # entities during the substitution, and `unescape` restores them.
    escaped = formulas.replace_formulas(
        markdown.replace("&", "&amp;"), lambda tex, _, **__: re.sub(r"(?<!\{)\{", "&#123;", tex)
    )
    return unescape(substitute_values(escaped, values))


def _add_missing_answers(parts: Sequence[Part]) -> Iterator[Part]:
    """Yield the parts. A question without a `reveal` is followed by its explanation."""
    answered = {part.question for part in parts if part.kind == "answer"}
    for part in parts:
        yield part
        if part.kind == "question" and part.question not in answered:
            yield replace(part, kind="answer")


def write_listing(code: str) -> str:
    """Return code as Markdown. A manifest or a command is shown without the Python around it."""
    code = re.sub(r"(?m)^(?:from \S+ )?import .*\n+", "", code).strip().removesuffix(";")
    if assignment := ONE_TEXT.fullmatch(code):
        text = ast.literal_eval(assignment[1]).strip("\n")
        return f"```{'yaml' if ': ' in text else 'text'}\n{text}\n```"
    return f"```python\n{code}\n```"


def _is_discussed_code(cell: Cell) -> bool:
    """Return whether a cell is a manifest or a definition, which the text above it discusses. All
    other code only sets up a run.
    """
    is_listing = ONE_TEXT.fullmatch(cell.source) or DEFINITION.fullmatch(cell.source)
    return bool(is_listing) and not cell.is_marked_as(*HIDDEN_INPUT)


def _read_outputs(base_part: Part, outputs: Sequence[Output]) -> Iterator[Part]:
    for output in outputs:
        html = output.get("data", {}).get("text/html", "")
        if fields := output.get("metadata", {}).get("part"):
            yield replace(base_part, **fields)
        elif not any(mark in html for mark in (CARD, FOLD, 'class="k8sedu-details"')):
            for result in render_draft_outputs(
                Cell(base_part.cell, "code", "", outputs=(output,)), "light"
            ):
                kind = "picture" if result.kind in {"film", "picture", "chart"} else "printout"
                yield replace(base_part, kind=kind, output=output)
