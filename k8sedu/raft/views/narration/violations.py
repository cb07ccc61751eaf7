"""What went wrong, for viewers: the message of a violated invariant, in both languages.

A run stores the message only in English. `MESSAGES` contains the pattern of each message, with
which its values are extracted and inserted into the Chinese sentence.

Left out: the lemmas of the proof, which only developers see; their message stays in English.
"""

import re

from k8sedu.language import Words
from k8sedu.raft.views.words import command
from k8sedu.text.templates import translate_by_template

_ENTRY = re.compile(r'"(\d+)/\d+ Entry\w+ "(.*?)""')
"""A quoted entry such as `"2/5 EntryNormal "x=4""`. Group 1 is its term, group 2 its command."""
_TERM = re.compile(r" \(term (\d+)\)")
"""What follows a command in a message about etcd's entries."""


def translate_violation(message: str) -> Words:
    """Return the message of a violation in English and Chinese.

    >>> translate_violation("n3 leads term 1, but n1 was leader of that term already.").zh
    'n3 成为任期 1 的领导者，但 n1 早已是这个任期的领导者。'
    """
    english = _ENTRY.sub(_name_entry_in_english, message)
    chinese = _ENTRY.sub(_name_entry_in_chinese, message)
    chinese = _TERM.sub(r"（任期 \1）", chinese)
    translation = translate_by_template(chinese, MESSAGES)
    return Words(english, translation.zh if translation else chinese)


def _name_entry_in_english(match: re.Match[str]) -> str:
    return f"{command(match[2]) or 'an empty entry'} of term {match[1]}"


def _name_entry_in_chinese(match: re.Match[str]) -> str:
    return f"{command(match[2]) or '空条目'}（任期 {match[1]}）"


def _make_translation(text: str) -> Words:
    """Return a template with only the Chinese text; the English one is its key in `MESSAGES`."""
    return Words("", text)


MESSAGES = {
    "{a} leads term {t}, but {b} was leader of that term already.": _make_translation(
        "{a} 成为任期 {t} 的领导者，但 {b} 早已是这个任期的领导者。"
    ),
    "{a} changed its log while it was leader of term {t}.": _make_translation(
        "{a} 在担任任期 {t} 的领导者时改动了自己的日志。"
    ),
    'index {i}, term {t} is "{x}" on {a} and "{y}" elsewhere.': _make_translation(
        "索引 {i}、任期 {t} 的条目，在 {a} 上是 {x}，在别处是 {y}。"
    ),
    "the entry before index {i}, term {t} is of term {x} on {a} and of term {y} elsewhere.": (
        _make_translation(
            "索引 {i}（任期 {t}）的前一个条目，在 {a} 上属于任期 {x}，在别处属于任期 {y}。"
        )
    ),
    "{a} became leader of term {t} without entry {i} of term {u}, which was committed in term"
    " {v}.": _make_translation(
        "{a} 当选任期 {t} 的领导者，却没有索引 {i} 的条目（任期 {u}），而它在任期 {v} 已经提交。"
    ),
    "{a} committed entry {i} of term {u} in term {t}, but {b} became leader of term {v} without"
    " it.": _make_translation(
        "{a} 在任期 {t} 提交了索引 {i} 的条目（任期 {u}），但 {b} 没有它也当选了任期 {v} 的领导者。"
    ),
    "{a} applied {x} at index {i}, where {y} had been applied.": _make_translation(
        "{a} 在索引 {i} 执行了{x}，而那里执行过的是{y}。"
    ),
    'no order of the requests explains the answer to "{request} → {answer}".': _make_translation(
        "无论请求按什么顺序执行，{request} 都不应得到回复 {answer}。"
    ),
}
"""Message of an invariant → the same in Chinese."""
