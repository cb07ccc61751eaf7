"""Turn a lesson that has run into the slides of a lecture, as the cells of a new notebook.

A text keeps its heading, its key sentences and its lists, and goes to the speaker notes as a whole.
It shares a slide only with the picture that it names, or with the one next to it in the source.
The text and the picture that lead up to a question or a task are its facts.

An *exhibit* is a list, a listing, a table, a formula or an image in a text. *Cues* are the words
that the author has chosen for a slide. Widths are counted in letters.

A *prompt* is a question or a task, and its *situation* is the picture that it is about. A *finding*
is the bold conclusion of an answer. A *still* is the last picture of an animation, and a
*walkthrough* is an animation that brings its own sentences.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from math import ceil
from textwrap import dedent

from k8sedu.course.journey_strip import remove_strip
from k8sedu.course.lesson_list import named
from k8sedu.course.source import Source
from k8sedu.course.steps.markup import parts as read_marks
from k8sedu.course.steps.tasks import CODE
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import heading_of
from k8sedu.slides.lessons import key_sentences as prose
from k8sedu.slides.lessons.choices import wrap, write_choices
from k8sedu.slides.lessons.parts import Output, Part, read_parts, write_listing
from k8sedu.slides.structure import HANDOUT_ONLY

LETTERS_PER_LINE = 105
"""How many letters fit on a line above a picture."""
HEADING_LINE = 70
SHORT_LISTING = 6
"""Longer code stands beside the words of its slide."""
COLUMN = 45
MAX_LISTING_LINES = 17
LIST_ROOM = 6 * LETTERS_PER_LINE - 50
"""How many letters a list and the words above it may have."""
RUN_IT = re.compile(
    r",? (?:and|then|and then) run (?:it|both cells|the cell|your version)(?: again)?"
    r"|，(?:然后|再|并)(?:重新)?运行(?:\w*单元格|它|一次|你的版本)?(?=[。*])"
)
"""Matches words such as ", and run the cell again", which mean nothing to an audience."""


def lecture_of(
    notebook: Notebook, outputs: Mapping[str, Sequence[Output]], lesson: Source, language: str
) -> Notebook:
    """Return the lecture for a lesson's notebook, given the outputs of each cell."""
    parts = read_parts(notebook, outputs, lesson, language)
    outline = _Outline(parts, notebook.title)
    if parts and parts[0].kind == "text":
        subtitle = named(lesson.name).asks.in_(language) if lesson.is_ours else ""
        outline.add_title(parts.pop(0), subtitle)
    for part in parts:
        outline.add(part)
    outline.flush_pending()
    attachments = {name: data for cell in notebook.cells for name, data in cell.attachments.items()}
    # A slide may use a LaTeX macro whose definition has moved to the notes after it.
    cells = [
        replace(cell, metadata={"tags": ["skip"]})
        for cell in notebook.cells
        if cell.kind == "markdown" and "\\" in cell.source
    ]
    cells += [replace(cell, attachments=attachments) for cell in outline.cells]
    for name, results in outputs.items():  # a deck reports warnings, and does not show them
        warnings = tuple(output for output in results if output.get("name") == "stderr")
        if warnings:
            cells.append(Cell(name, "code", "", outputs=warnings))
    return Notebook(notebook.path, tuple(cells), {**notebook.metadata, "k8sedu_language": language})


class _Outline:
    """The slides so far."""

    def __init__(self, parts: Sequence[Part], title: str) -> None:
        self.cells: list[Cell] = []
        self.heading = title
        self.used_headings = {title}
        self.pictures = {part.cell: part for part in reversed(parts) if part.kind == "picture"}
        """The latest picture of each cell. For a cell ahead it is the first, without the answer."""
        self.written_solutions = {part.cell for part in parts if part.code or part.terminal}
        """The tasks whose solution is written above its animation."""
        self.pending: list[Part] = []
        """The texts and pictures that have no slide yet."""
        self.notes: list[str] = []
        """The speaker notes for the next slide."""
        self.open_prompts = 0
        """While a question or a task is open, other slides may give its answer away."""
        self.answer_pictures: set[str] = set()
        """The cells whose picture has been shown as part of an answer."""
        self.merged_tasks: dict[str, Output | None] = {}
        """A task that shares its demonstration's slide → the picture before its solution."""
        self.lines = 0
        """The estimated height of the last slide."""

    def add_title(self, part: Part, subtitle: str) -> None:
        _, _, body = heading_of(remove_strip(part.text))
        paragraphs, _ = prose.split_blocks(body)
        opening = paragraphs[0] if paragraphs else ""
        self._add_cell(part.cell, f"# {self.heading}\n\n{subtitle or opening}", "slide")
        self._add_cell(part.cell, body, "notes")
        remaining_text = body.replace(opening, "", 1)
        _, exhibits = prose.split_blocks(remaining_text)
        if part.cues or "**" in remaining_text or exhibits:
            self.pending.append(replace(part, text=remaining_text))

    def add(self, part: Part) -> None:
        """Take the next part. A text or a picture waits, since it may share a later slide."""
        if part.kind == "picture":
            self.pictures[part.cell] = part
        if part.kind in {"question", "task"}:
            self._add_prompt(part)
            self.open_prompts += 1
        elif part.kind in {"answer", "solution"}:
            results = [earlier for earlier in self.pending if earlier.cell == part.cell]
            self.pending = [earlier for earlier in self.pending if earlier.cell != part.cell]
            self.flush_pending()
            if part.kind == "answer":
                self._add_answer(part, results)
            else:
                self._add_demonstration(part, results)
            self.open_prompts -= 1
        else:
            _, heading, _ = heading_of(part.text)
            if heading:
                self.flush_pending()
                self.heading = heading
            self.pending.append(part)

    def flush_pending(self) -> None:
        """Give the waiting texts and pictures their slides."""
        while self.pending:
            part = self.pending.pop(0)
            if part.kind == "facts":
                # `_take_facts` has moved this whole text to the slide of a prompt.
                self.notes.append(part.text)
            elif part.is_walkthrough:
                # A heading that a slide has used already was written for other words.
                is_used = self.heading in self.used_headings
                title = part.marks.get("title") if is_used else None
                self._add_slide(part, title or self.heading, "", part)
            elif part.kind == "text" and self.pending and self.pending[0].is_walkthrough:
                self._explain_before_walkthrough(part)
            elif part.output and self._next_text_needs_picture():
                self._add_text_slides(self.pending.pop(0), part)
            elif part.output:
                self._add_slide(part, self.heading, "", part)
            elif _takes_picture(part) and self.pending and self.pending[0].output:
                self._add_text_slides(part, self.pending.pop(0))
            else:
                self._add_text_slides(part, None)

    def _next_text_needs_picture(self) -> bool:
        """Return whether a text comes next that neither names a picture nor is followed by one."""
        if not self.pending or not _takes_picture(self.pending[0]):
            return False
        return len(self.pending) == 1 or not self.pending[1].output

    def _explain_before_walkthrough(self, part: Part) -> None:
        """A walkthrough fills its slide, so the text before it is mostly spoken."""
        _, _, body = heading_of(part.text)
        if part.cues or prose.key_sentences(body) or prose.group_exhibits(body):
            self._add_text_slides(part, None)
        else:
            self.notes.append(body)

    def _add_text_slides(self, part: Part, neighbor: Part | None) -> None:
        """Add the slides of a text; `neighbor` is the picture next to it in the source."""
        _, heading, body = heading_of(part.text)
        _, cue_heading, cues = heading_of("\n".join(part.cues))
        self.heading = cue_heading or self.heading
        has_content = cues or prose.key_sentences(body) or prose.group_exhibits(body)
        if part.kind == "notes" or not body or not (has_content or heading or neighbor):
            self._add_cell(part.cell, body, "notes")
            if neighbor:
                self.pending.insert(0, neighbor)
            return
        self.notes.append(body)
        picture = neighbor
        if named_picture := self.pictures.get(part.picture):
            picture = named_picture if part.plays else named_picture.still
        *lists, (remaining_text, _) = prose.split_at_lists(body)
        if cues:  # the author's words replace the lists, too
            remaining_text = "\n\n".join(
                [*(introduction for introduction, _ in lists), remaining_text]
            )
            lists = []
        for introduction, items in lists:
            self._add_list(part, introduction, items)
        exhibits = [] if named_picture else prose.group_exhibits(remaining_text)
        sentences = cues.splitlines() or prose.key_sentences(remaining_text)
        if not (sentences or lists):
            sentences = prose.opening_sentences(
                remaining_text, LETTERS_PER_LINE * (2 if picture or exhibits else 3)
            )
        self._add_sentences(part, sentences, exhibits, picture)

    def _add_list(self, part: Part, introduction: str, items: str) -> None:
        """Add a list below the sentence that announces it."""
        sentences = prose.key_sentences(introduction)
        exhibits = prose.group_exhibits(introduction)
        announcement = prose.find_last_sentence(introduction)
        if announcement not in "".join(sentences):
            sentences.append(announcement)
        # With a width of 0, only the last sentence stays above the list.
        above = prose.take_last(sentences, 0 if exhibits else 2 * LETTERS_PER_LINE)
        self._add_sentences(part, sentences[: len(sentences) - len(above)], exhibits, None)
        # A list without an introduction is a summary, which is already as short as it can be.
        if introduction:
            items = prose.shorten_list(items, LIST_ROOM - sum(map(prose.width_of, above)))
        self._add_slide(part, self.heading, "\n\n".join([*above, items]).strip())

    def _add_sentences(
        self,
        part: Part,
        sentences: list[str],
        exhibits: list[tuple[str, str]],
        picture: Part | None,
    ) -> None:
        """Spread sentences over slides: first above the exhibits, and then above the picture."""
        is_picture_shown = False
        while sentences or exhibits:
            batch = prose.take_first(
                sentences, LETTERS_PER_LINE * (3 if picture or exhibits else 5) - 30
            )
            sentences = sentences[len(batch) :]
            text = "\n\n".join(batch)
            if exhibits:
                introduction, exhibit = exhibits.pop(0)
                if not part.cues and introduction not in "".join([*batch, *sentences]):
                    text = f"{text}\n\n{introduction}".strip()
                self._add_slide(part, self.heading, text, exhibit=exhibit)
            else:
                self._add_slide(part, self.heading, text, picture)
                picture = picture.still if picture else None  # an animation plays only once
                is_picture_shown = True
        if picture and not is_picture_shown:
            self._add_slide(part, self.heading, "", picture)

    def _add_prompt(self, part: Part) -> None:
        """Add a question or a task with its facts."""
        markup = read_marks(part.text)
        heading, facts = _split_prompt(part)
        _, exhibits = prose.split_blocks(markup.body)
        shows_code = bool(part.code) and part.code.count("\n") < MAX_LISTING_LINES
        situation = self._take_situation(part, shows_code=shows_code)
        has_picture = situation is not None and situation.kind == "picture"
        width = LETTERS_PER_LINE * (3 if has_picture else 5) - prose.width_of(prose.join(facts))
        context, exhibit = self._take_facts(
            width, can_show_exhibit=not (situation or exhibits or part.code)
        )
        self.flush_pending()
        text = prose.join(facts if part.cues else [*context, *facts])
        self.notes += [markup.body]
        self.notes += [item.whole for item in markup.under("hint")]
        if part.kind == "question":
            exhibit = "\n\n".join(exhibits) or exhibit
            still = situation.still if situation else None
            self._add_slide(part, heading, text, still, exhibit, below=write_choices(markup))
        elif situation is None:
            listing = write_listing(part.code) if shows_code else exhibit
            self._add_slide(part, heading, text, exhibit="\n\n".join(exhibits) or listing)
        elif text or part.cell in self.written_solutions:
            exhibit = "" if part.cues else "\n\n".join(exhibits)
            self._add_slide(part, heading, text, situation.still, exhibit)
        else:
            # The task has only a heading, so the slide of its demonstration can pose it.
            self.merged_tasks[part.cell] = situation.still.output

    def _take_situation(self, part: Part, *, shows_code: bool) -> Part | None:
        """Return the figure that a question or a task is about. A still picture directly before it,
        or a lab, then needs no slide of its own.
        """
        figures = [earlier for earlier in self.pending if earlier.output]
        situation = figures[-1] if figures and not shows_code else None
        if situation is not None:
            is_still = situation.marks.get("steps", 1) <= 2 and not situation.is_walkthrough
            if is_still and situation is self.pending[-1]:
                self.pending.pop()
        self.pending = [earlier for earlier in self.pending if not earlier.marks.get("is_lab")]
        if part.kind == "question" and part.picture:
            return self.pictures.get(part.picture, situation)
        return situation

    def _take_facts(self, width: int, *, can_show_exhibit: bool) -> tuple[list[str], str]:
        """Return the last sentences and the last exhibit before a question. The rest of that text
        keeps its own slide.
        """
        if not self.pending or self.pending[-1].kind != "text":
            return [], ""
        text = self.pending[-1]
        _, _, body = heading_of(text.text)
        paragraphs, exhibits = prose.split_blocks(body)
        if any(map(prose.FIGURE.match, exhibits[:-1] if can_show_exhibit else exhibits)):
            return [], ""  # the words belong to a formula or a picture on their own slide
        sentences = prose.spoken_sentences(body)
        paragraphs = [prose.join(prose.spoken_sentences(paragraph)) for paragraph in paragraphs]
        # Drop the paragraphs up to the last bold term, unless the slide has room for everything.
        fits = can_show_exhibit and prose.width_of("".join(paragraphs)) <= width - LETTERS_PER_LINE
        min_paragraphs = 1 if can_show_exhibit else 0
        while not fits and len(paragraphs) > min_paragraphs and "**" in "".join(paragraphs):
            paragraphs.pop(0)
        facts = prose.take_last(paragraphs, width)
        has_exhibit = bool(exhibits)
        exhibit = exhibits.pop() if exhibits and can_show_exhibit else ""
        if not (exhibits or text.cues) and prose.join(facts) == prose.join(sentences):
            self.pending[-1] = replace(text, kind="facts")
        # A colon stays only if its exhibit still follows it, below the last paragraph.
        if exhibit:
            facts[:-1] = map(prose.close_colons, facts[:-1])
        elif has_exhibit:
            facts = list(map(prose.close_colons, facts))
        return facts, exhibit

    def _add_answer(self, part: Part, results: Sequence[Part]) -> None:
        """Add an answer's opening with its exhibits, then its pictures (`results`), and then a
        slide for each later paragraph with bold words.
        """
        markup = read_marks(part.text)
        # The marks `( )` and `(x)` are the choices; the reply to each goes into the notes.
        replies = [f"- {item.text}: {item.more}" for item in markup.items if item.mark[0] == "("]
        self.notes += [markup.answer, "\n".join(replies)]
        paragraphs, exhibits = prose.split_blocks(markup.answer)
        heading = self._choose_answer_heading(part, paragraphs)
        # A finding that has become the heading is not repeated below it.
        body = (
            passage.replace(heading, "") if "**" in heading else passage for passage in paragraphs
        )
        opening, *later_paragraphs = [passage for passage in body if passage.strip()] or [""]
        # A list keeps the sentence that announces it.
        lists = prose.split_at_lists(markup.answer)[:-1]
        announcements = [
            passage
            for introduction, _ in lists
            for passage in prose.spoken_sentences(introduction)[-1:]
        ]
        for sentence in announcements:
            later_paragraphs = [
                passage.replace("\n", " ").removesuffix(sentence) for passage in later_paragraphs
            ]
        line_count = 2 if results else 4
        if prose.width_of(heading) > HEADING_LINE:
            line_count -= 1
        width = LETTERS_PER_LINE * line_count
        text = prose.summarize(opening, width)
        if exhibits or (markup.answer and not results):
            text = prose.join(
                [text, *(passage for passage in announcements if passage not in heading + text)]
            )
            self._add_slide(part, heading, text, exhibit="\n\n".join(exhibits))
            text = (
                prose.summarize(later_paragraphs.pop(0), width)
                if later_paragraphs and results
                else ""
            )
        for result in results:  # the words sum up all results, and may be untrue of a single one
            self._add_slide(part, heading, text if result is results[-1] else "", result)
        self._add_notes(part)
        for paragraph in (passage for passage in later_paragraphs if "**" in passage):
            still = results[-1].still if results else None
            self._add_slide(
                part, self.heading, prose.summarize(paragraph, 2 * LETTERS_PER_LINE), still
            )

    def _choose_answer_heading(self, part: Part, paragraphs: Sequence[str]) -> str:
        """Prefer the answer's bold finding. An answer without text repeats its question."""
        if not paragraphs:
            prompt, _ = _split_prompt(part)
            return prompt or self.heading
        finding = next((paragraph for paragraph in paragraphs if "**" in paragraph), "")
        return next(filter(_is_headline, prose.spoken_sentences(finding)), self.heading)

    def _add_demonstration(self, part: Part, results: Sequence[Part]) -> None:
        """Add the solution of a task and its pictures (`results`); the finding takes a click."""
        markup = read_marks(part.text)
        success_text = markup.text("done")
        self.notes += [markup.text("solution"), success_text]
        lists = (items for _, items in prose.split_at_lists(success_text))
        finding = "\n\n".join(
            [prose.summarize(success_text, 2 * LETTERS_PER_LINE - 15), *lists]
        ).strip()
        heading, _ = _split_prompt(part)
        listings = [write_listing(dedent(match["code"])) for match in CODE.finditer(part.code)]
        commands = dict.fromkeys(command for command, _ in part.terminal if command)
        command_line = " · ".join(f"`` {command} ``" for command in commands if "\n" not in command)
        solution = "\n\n".join(listings)
        if not results:
            transcript = _write_transcript(part.terminal) if part.terminal else ""
            self._add_solution(part, heading, solution, transcript, finding)
            return
        if solution.count("\n") > 3:  # it would leave too little room for the picture
            self._add_solution(part, heading, solution)
            solution = ""
        for result in results:
            self._add_slide(part, heading, command_line, result, solution)
        self._add_cell(part.cell, wrap("cue finding", finding), "fragment", "answer")

    def _add_solution(
        self, part: Part, heading: str, code: str, output: str = "", finding: str = ""
    ) -> None:
        """Add code and its output to the slide of their task if they fit, or else to new slides."""
        combined = f"{code}\n\n{output}".strip()
        if part.code and self.lines + combined.count("\n") <= MAX_LISTING_LINES - 4:
            solved = wrap("cue finding", f"{combined}\n\n{finding}")
            self._add_cell(part.cell, solved, "fragment", "answer")
            self._add_notes(part)
            return
        listings = _split_listing(combined)
        if code and output and combined.count("\n") > MAX_LISTING_LINES:
            listings = [*_split_listing(code), output]
        for listing in listings[:-1]:
            self._add_slide(part, heading, "", exhibit=listing)
        self._add_slide(part, heading, finding, exhibit=listings[-1])

    def _add_slide(
        self,
        part: Part,
        heading: str,
        text: str,
        figure: Part | None = None,
        exhibit: str = "",
        *,
        below: str = "",
    ) -> None:
        """Add the cells of one slide, with the waiting notes, and update `lines`."""
        title = heading.replace("**", "").replace("， ", "，").rstrip(".。:： ")
        if prose.LIST.fullmatch(exhibit):  # a list is set like the words above it
            is_posed = part.kind in {"question", "task"}  # its answer may depend on every word
            text += "\n\n" + (exhibit if is_posed else prose.shorten_list(exhibit, LIST_ROOM))
            exhibit = ""
        lines = exhibit.splitlines()
        fits_in_column = (
            len(lines) > SHORT_LISTING + 2 and max(map(prose.width_of, lines)) <= COLUMN
        )
        self.used_headings.add(heading)
        # The tag "answer" keeps a cell out of the handout.
        tags = ("answer",) if self.open_prompts and part.kind not in {"question", "task"} else ()
        heading_tags = () if part.cell in self.merged_tasks else tags
        self._add_cell(part.cell, f"## {title}", "slide", *heading_tags)
        if situation := self.merged_tasks.pop(part.cell, None):
            self._add_output(part.cell, situation, [HANDOUT_ONLY])
        if fits_in_column and (text or figure or part.kind != "solution"):
            self._add_cell(part.cell, exhibit, *tags)
            self._add_cell(part.cell, wrap("cue", prose.close_colons(text)), "column", *tags)
            self.lines = 4 * prose.width_of(text) // LETTERS_PER_LINE
        else:
            self._add_cell(part.cell, wrap("cue", text), *tags)
            self._add_cell(part.cell, exhibit, *tags)
            self.lines = len(lines) + 2 * prose.width_of(title + text) // LETTERS_PER_LINE
        if figure is not None and figure.output is not None:
            if tags:
                self.answer_pictures.add(figure.cell)
            if part.kind == "text" and figure.cell in self.answer_pictures:
                tags = ("answer",)  # a later text shows it again
            self._add_output(figure.cell, figure.output, tags)
            # A picture fills the rest of the slide.
            self.lines = MAX_LISTING_LINES
        self._add_cell(part.cell, below)
        self._add_notes(part)

    def _add_output(self, name: str, output: Output, tags: Sequence[str]) -> None:
        cell = Cell(id=name, kind="code", source="", metadata={"tags": tags}, outputs=(output,))
        self.cells.append(cell)

    def _add_notes(self, part: Part) -> None:
        self._add_cell(part.cell, "\n\n".join(self.notes), "notes")
        self.notes = []

    def _add_cell(self, name: str, markdown: str, *tags: str) -> None:
        if markdown.strip():
            # A deck has no glossary beside it, and a link would look like a key term.
            text = re.sub(r"\[([^\]]*)\]\(glossary\.ipynb(?:[^)\"]|\"[^\"]*\")*\)", r"\1", markdown)
            self.cells.append(Cell(f"{name}-{len(self.cells)}", "markdown", text, {"tags": tags}))


def _takes_picture(part: Part) -> bool:
    """Return whether a part is a text that has not chosen a picture elsewhere."""
    return part.kind == "text" and not part.picture


def _is_headline(sentence: str) -> bool:
    return sentence.startswith("**") and prose.width_of(sentence) <= LETTERS_PER_LINE


def _split_prompt(part: Part) -> tuple[str, list[str]]:
    """Return the sentence that asks a question or sets a task, and the other sentences."""
    body = read_marks(part.text).body
    body_sentences = prose.spoken_sentences(body) or [""]
    sentences = prose.spoken_sentences("\n\n".join(part.cues)) or body_sentences

    def bold_width(sentence: str) -> int:
        bold_passages = sentence.split("**")[1::2]
        return prose.width_of("".join(bold_passages))

    # The prompt is the sentence with the most bold text; in a tie, the last one.
    candidates = sentences if any(map(bold_width, sentences)) else body_sentences
    prompt = max(reversed(candidates), key=bold_width)
    return RUN_IT.sub("", prompt), [sentence for sentence in sentences if sentence != prompt]


def _split_listing(listing: str) -> list[str]:
    """Return a block of code in equal parts that each fit on a slide."""
    if listing.count("```") != 2:
        return [listing]
    fence, *lines, _ = listing.splitlines()
    size = ceil(len(lines) / ceil(len(lines) / MAX_LISTING_LINES))
    return [
        "\n".join([fence, *lines[start : start + size], "```"])
        for start in range(0, len(lines), size)
    ]


def _write_transcript(terminal: Sequence[Sequence[str]]) -> str:
    """Return commands with their outputs. A long output keeps its end, where the events are."""
    max_lines = max(MAX_LISTING_LINES // len(terminal) - 4, 2)
    lines = []
    for command, output in terminal:
        printed = output.splitlines()
        if command:
            lines.append(f"$ {command}")
        lines += ["…", *printed[-max_lines:]] if len(printed) > max_lines + 1 else printed
    return "\n".join(["```text", *lines, "```"])
