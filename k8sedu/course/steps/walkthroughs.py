"""Read a walkthrough that is written as a Markdown list.

    - The leader sends **heartbeats**.
      at: 330ms
      show: messages
      note n1, n2: followers

A translation has only the sentences and the notes, so both languages show the same pictures.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from k8sedu.language import Words, plural
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.stage.walkthroughs.sentences import Say, WalkthroughError
from k8sedu.trace.frozen import short

ITEM = re.compile(r"(?:[-*+]|\d+[.)])\s+(.*)")
DIRECTION = re.compile(r"(?:[-*+]\s+)?([A-Za-z]+)\s*[:：=]\s*(.*)")
DIRECTIONS = ("at", "show", "hide", "focus", "keep", "answer")
SWITCHES = {"yes": True, "true": True, "no": False, "false": False}
NOTE = re.compile(r"""(?:[-*+]\s+)?note\s+("[^"]+"|`[^`]+`|.+?)\s*(?::(?!\S)|：)\s*(.*)""")
"""A colon inside a name, as in `10.0.0.1:80`, has no space after it, or the name is quoted."""
QUOTES = "\"'`"
NEXT_DIRECTION = re.compile(rf"[;,\s]+(?=(?:{'|'.join(DIRECTIONS)})\s*[:：=])")
BREAK_IN_CHINESE = re.compile(r"(?<=[\u2e80-\uffff])\n(?=[\u2e80-\uffff])")


@dataclass
class _Item:
    """An item of the list, in one language."""

    text: str
    directions: dict[str, str] = field(default_factory=dict)
    notes: dict[str, str] = field(default_factory=dict)


def read_walkthrough(text: str, chinese: str | None = None) -> list[Say]:
    r"""Return the sentences of a list, with their translations if there are any.

    >>> (sentence,) = read_walkthrough("- n1 crashes.\n  at: crash", "- n1 崩溃了。")
    >>> sentence.text.zh, sentence.at
    ('n1 崩溃了。', 'crash')

    Raises:
        WalkthroughError: a text is not such a list, or the two lists do not match.
    """
    sentences = _read_list(text)
    if chinese is None:
        return [_make_sentence(item, item.text, item.notes) for item in sentences]
    translations = _read_list(chinese)
    if len(translations) != len(sentences):
        raise WalkthroughError(
            f"the Chinese walkthrough has {plural(len(translations), 'sentence')}, expected"
            f" {len(sentences)} as in English"
        )
    pairs = enumerate(zip(sentences, translations, strict=True), start=1)
    return [_join_languages(number, en, zh) for number, (en, zh) in pairs]


def _join_languages(number: int, en: _Item, zh: _Item) -> Say:
    if zh.directions and zh.directions != en.directions:
        raise WalkthroughError(
            f"sentence {number} has another at, show, hide or focus in Chinese; write these"
            " only in the English list"
        )
    for target in zh.notes:
        if target not in en.notes:
            raise WalkthroughError(
                f"sentence {number} has a note on {short(target)} only in Chinese; translate"
                " only the text after the colon"
            )
    notes = {target: Words(text, zh.notes.get(target, text)) for target, text in en.notes.items()}
    return _make_sentence(en, Words(en.text, zh.text), notes)


def _make_sentence(item: _Item, text: str | Words, notes: Mapping[str, str | Words]) -> Say:
    directions = item.directions
    keep = _read_switch(item, "keep")
    answer = _read_switch(item, "answer")
    return Say(
        text,
        at=directions.get("at"),
        show=directions.get("show", ()),
        hide=directions.get("hide", ()),
        focus=directions.get("focus", ()),
        note=notes or None,
        keep=keep,
        answer=answer,
    )


def _read_switch(item: _Item, name: str) -> bool:
    word = item.directions.get(name, "no").lower()
    if word not in SWITCHES:
        raise WalkthroughError(
            f"got {name}: {short(word)} below {short(item.text)}, expected yes or no"
        )
    return SWITCHES[word]


def _read_list(text: str) -> list[_Item]:
    lines = [line for line in text.splitlines() if line.strip()]
    margin = len(lines[0]) - len(lines[0].lstrip()) if lines else 0
    items: list[_Item] = []
    for line in lines:
        if item := ITEM.fullmatch(line, margin):
            items.append(_Item(item[1]))
        elif items:
            _add_line(items[-1], line.strip())
        else:
            raise WalkthroughError(f"expected '- ' before the sentence {short(line.strip())}")
    return items


def _add_line(item: _Item, line: str) -> None:
    """Add a note or directions, or continue a sentence that has none yet."""
    if note := NOTE.fullmatch(line):
        item.notes[note[1].strip(QUOTES)] = note[2]
        return
    if not item.directions and not item.notes and not _is_direction(line):
        item.text = BREAK_IN_CHINESE.sub("", f"{item.text}\n{line}")
        return
    for piece in NEXT_DIRECTION.split(line.lstrip("-*+ ")):
        direction = DIRECTION.fullmatch(piece)
        unused = set(DIRECTIONS) - item.directions.keys()
        if not direction or direction[1].lower() not in unused:
            raise WalkthroughError(
                f"got {short(piece)} below {short(item.text)}, expected at:, show:, hide: or"
                " focus:, each at most once, or note NAME:, keep: or answer:"
            )
        item.directions[direction[1].lower()] = direction[2].strip(QUOTES)


def _is_direction(line: str) -> bool:
    """A misspelled direction counts, so that it is reported. "Answer: three" is a sentence."""
    direction = DIRECTION.fullmatch(line)
    if not direction:
        return False
    key = direction[1].lower()
    if key in {"keep", "answer"}:
        return direction[1].islower() or direction[2].lower() in SWITCHES
    return direction[1] == "note" or key in DIRECTIONS or bool(did_you_mean(key, DIRECTIONS))
