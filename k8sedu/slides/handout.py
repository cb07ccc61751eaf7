"""A deck without its answers, which students can get before the lecture.

An answer is a cell with the tag `answer`, the mark on a correct choice, and what a click reveals
below a heading that asks. A lesson's lecture has that tag on its explanations and solutions.
"""

from __future__ import annotations

import re
from dataclasses import replace

from k8sedu.slides.structure import Block, Deck, Slide

FRAGMENT = re.compile(r"""(?<=\sclass=["'])(?=[^"']*\bfragment\b)""")
MARK = re.compile(r'(?<=\sclass=")(?=right (?:mark|value) fragment")')
"""Both match the start of an element's classes."""


def without_answers(deck: Deck) -> Deck:
    """Return the slides of a deck that give no answer away."""
    slides = []
    has_answer_as_heading = False
    for slide in deck.slides:
        # A slide without a heading of its own repeats the last one.
        repeats_answer = slide.again and has_answer_as_heading
        if not slide.again:
            has_answer_as_heading = bool(slide.question) or slide.is_answer
        rest = _withhold_answers(slide)
        is_emptied = slide.again and not rest.blocks
        if not (slide.is_answer or repeats_answer or is_emptied):
            slides.append(rest)
    return replace(deck, slides=tuple(slides))


def _withhold_answers(slide: Slide) -> Slide:
    blocks = [block for block in slide.blocks if not (block.is_answer or block.kind == "answer")]
    blocks += slide.handout_blocks
    if not slide.question:
        return replace(slide, blocks=[_hide(MARK, block) for block in blocks])
    unclicked = [replace(_hide(FRAGMENT, block), still=0) for block in blocks if not block.fragment]
    return replace(slide, heading=slide.question, question="", blocks=unclicked)


def _hide(classes: re.Pattern[str], block: Block) -> Block:
    return replace(block, html=classes.sub("withheld ", block.html))
