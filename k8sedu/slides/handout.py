"""A deck without its answers, which students can get before the lecture.

An answer is a cell with the tag `answer`, the mark on a correct choice, and what a click reveals
below a heading that asks. A lesson's lecture has that tag on its explanations and solutions. A
walkthrough keeps the sentences before its answer.

A *fragment* is content that waits for a click. A *walkthrough* is an animation with one sentence
per click; `block.clicks.answer` is the step of the sentence marked as its answer, or None.
"""

import re
from dataclasses import replace

from k8sedu.slides.structure import Block, Deck, Slide

FRAGMENT = re.compile(r"""(?<=\sclass=["'])(?=[^"']*\bfragment\b)""")
MARK = re.compile(r'(?<=\sclass=")(?=right (?:mark|value) fragment")')
"""Both match the empty position after `class="`, where `_hide_elements` inserts a class."""


def make_handout_deck(deck: Deck) -> Deck:
    """Return the slides of a deck that give no answer away."""
    slides = []
    has_answer_as_heading = False
    # The code of a walkthrough contains all its sentences.
    answer_cells = {
        block.cell
        for slide in deck.slides
        for block in slide.blocks
        if _leads_to_answer(block, slide)
    }
    for slide in deck.slides:
        # A slide without a heading of its own repeats the last one.
        repeats_answer = slide.again and has_answer_as_heading
        if not slide.again:
            has_answer_as_heading = bool(slide.question) or slide.is_answer
        handout_slide = _withhold_answers(slide, answer_cells)
        is_emptied = not handout_slide.blocks and (
            slide.again or _has_only_code(slide, answer_cells)
        )
        if not (slide.is_answer or repeats_answer or is_emptied):
            slides.append(handout_slide)
    return replace(deck, slides=tuple(slides))


def name_unmarked_answers(deck: Deck) -> list[str]:
    """Return a remark on each walkthrough whose earlier sentences could give its answer away."""
    return [
        f"cell {block.cell!r}: the handout shows all sentences but the last; mark the first"
        " sentence of the answer with answer=True"
        for slide in deck.slides
        for block in slide.blocks
        if _needs_answer_mark(block, slide)
    ]


def _needs_answer_mark(block: Block, slide: Slide) -> bool:
    if not _leads_to_answer(block, slide) or block.is_answer or block.fragment:
        return False
    return block.clicks.answer is None and len(block.clicks.question) > 1


def _leads_to_answer(block: Block, slide: Slide) -> bool:
    """Return whether a block is a walkthrough that leads to an answer."""
    return block.clicks.answer is not None or (block.clicks.is_walkthrough and bool(slide.question))


def _is_code_of(block: Block, cells: set[str]) -> bool:
    return block.kind == "code" and block.cell in cells


def _has_only_code(slide: Slide, cells: set[str]) -> bool:
    return len(slide.blocks) == 1 and _is_code_of(slide.blocks[0], cells)


def _withhold_answers(slide: Slide, answer_cells: set[str]) -> Slide:
    blocks = [
        block
        for block in slide.blocks
        if not (block.is_answer or block.kind == "answer" or _is_code_of(block, answer_cells))
    ]
    blocks += slide.handout_blocks
    marked_steps = [block.step for block in blocks if block.clicks.answer is not None]
    if not (slide.question or marked_steps):
        return replace(slide, blocks=[_hide_elements(MARK, block) for block in blocks])
    # The fragments before a marked sentence belong to the question.
    last_step = min(marked_steps, default=0)
    # A walkthrough whose answer is at step 0 has no question to show.
    question_blocks = [
        _keep_question(block)
        for block in blocks
        if (not block.fragment or 0 < block.step <= last_step) and block.clicks.answer != 0
    ]
    return replace(
        slide, heading=slide.question or slide.heading, question="", blocks=question_blocks
    )


def _keep_question(block: Block) -> Block:
    """Return a block as it is before the answer; a plain animation shows its first step."""
    if block.clicks.is_walkthrough:
        return replace(block, still=None, stops=block.clicks.question)
    return replace(_hide_elements(FRAGMENT, block), still=0)


def _hide_elements(classes: re.Pattern[str], block: Block) -> Block:
    """Give the matching elements the class "withheld", which `deck.css` hides."""
    return replace(block, html=classes.sub("withheld ", block.html))
