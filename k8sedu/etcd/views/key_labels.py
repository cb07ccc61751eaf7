"""Keys and values as labels of etcd's pictures, however long they are.

In boxes, a key has one label in a whole run, from `k8sedu.stage.layout.labels`. A sentence is
written with whole keys, and then fitted to its line. A value shows its beginning.
"""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from itertools import pairwise, takewhile

from k8sedu.etcd.commands import FORMS
from k8sedu.etcd.frames import StoreFrame
from k8sedu.etcd.inspection.one_line import CONTROL
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.labels import (
    NO_LABELS,
    Labels,
    fit_sentence,
    label_names,
    measure_common_prefix,
)
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest

LONGEST = 48
"""The most characters of a key or a value that a label can need."""
KEY_ROOM = 100.0
"""The width of a key's label in px."""
SENTENCE_ROOM = 215.0
"""The width up to which a sentence has a whole key."""
HEADLINE_ROOM = 445.0
"""The width of a headline, as if it had regular letters of 13 px."""
CAPTION_ROOM = 690.0
VALUE_WIDTHS = (215, 170, 135, 100)
"""The widths that a value in a sentence gets, until the sentence fits."""
MAX_DESCRIBED_CHARS = 200
"""The most characters of a key, a value or a command in a description."""
LONG_FOLDER = len("/registry/")
BEFORE_KEYS = {"put", "get", "delete", "watch", "to", "mod", "create", "version", "value"}
"""The words of a command that are followed by a key."""
KEYWORDS = {*FORMS, *BEFORE_KEYS, "prefix", "serializable"}
_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|\S+')
"""Matches a string in double quotes, which may have backslash escapes, or a bare word."""
_MAX_COMMAND_WORDS = 24


def printable(text: str) -> str:
    r"""Return a key or a value as one visible line in which `**` does not mean bold.

    >>> printable("a\nb"), printable("")
    ('a·b', '""')
    """
    if not text.strip():
        return f'"{text[:1]}"'
    # An invisible word joiner separates adjacent asterisks.
    return re.sub(r"\*(?=\*)", "*\u2060", CONTROL.sub("·", text))


def shared_folder(frame: StoreFrame) -> str:
    """Return the folder that contains all keys of a store, if it is long enough to be left out."""
    nodes = frame["index"]["nodes"]
    # Keys are sorted, so all of them share what the smallest and the largest have in common.
    outer_keys = []
    for side in (0, -1):  # descend to the leftmost leaf, then to the rightmost
        node = nodes[frame["index"]["root"]]
        while node["children"]:
            node = nodes[node["children"][side]]
        outer_keys.append(node["keys"][side] if node["keys"] else "")
    # Compare the two keys folder by folder, without their last segments.
    pairs = zip(*(key.split("/")[:-1] for key in outer_keys), strict=False)
    folder = "".join(f"{name}/" for name, _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    return folder if len(folder) >= LONG_FOLDER else ""


@lru_cache(maxsize=32)
def label_keys(keys: frozenset[str], width: float = KEY_ROOM) -> Labels:
    """Return the labels of all keys of a run."""
    texts = {key: printable(key) for key in sorted(keys)}
    labels = label_names(texts.values(), width)
    names = list(labels)
    prefix = names[0][: measure_common_prefix(names)] if names else ""
    shared_length = prefix.rfind("/") + 1
    return Labels(
        {key: _add_folder(labels[text], text[shared_length:], width) for key, text in texts.items()}
    )


def _add_folder(label: str, relative_path: str, width: float) -> str:
    """Prefix a label with the first folder in which keys differ, so that labels look sorted.

    >>> _add_folder("…10:8080", "checkout/10.0.3.10:8080", 100)
    'check…10:8080'
    """
    folder, slash, subpath = relative_path.partition("/")
    # This helps only a label that has lost its beginning, including the whole folder.
    if not slash or not label.startswith("…") or label.strip("…") not in subpath:
        return label
    ending = label.removeprefix("…")
    return fit(f"{folder[:LONGEST]}…", width - text_width(ending)) + ending


def label_key(key: str, labels: Labels) -> str:
    """Return the label of a key, or of a text that is not a key of the run, such as a prefix."""
    return labels.get(key) or label_keys(frozenset({key}))[key]


def spell_key(key: str, labels: Labels = NO_LABELS) -> str:
    """Return a key for a sentence, which usually has room for all of it."""
    full_key = printable(key)
    return full_key if text_width(full_key) <= SENTENCE_ROOM else label_key(key, labels)


@lru_cache(maxsize=32)
def widen_labels(labels: Labels, width: float) -> Labels:
    """Return the labels of the same keys for a place that may have more room than a record."""
    return label_keys(frozenset(labels), width) if width > KEY_ROOM else labels


def list_key_forms(key: str, labels: Labels) -> Iterator[str]:
    """Yield a key in ever shorter forms, from the whole key to its label."""
    yield spell_out(key)
    if labels.tooltip(key):  # only a shortened key has one
        yield from (widen_labels(labels, width)[key] for width in VALUE_WIDTHS)
    else:
        yield label_key(key, labels)


def spell_out(text: str) -> str:
    """Return a key, a value or a command for a description, which cuts only very long ones."""
    if len(text) > MAX_DESCRIBED_CHARS:
        half = MAX_DESCRIBED_CHARS // 2
        text = f"{text[:half]}…{text[-half:]}"
    return printable(text)


@lru_cache(maxsize=32)
def spell_labels(labels: Labels) -> Labels:
    """Return whole keys in place of their labels, for a sentence that goes to `fit_keys`."""
    return Labels({key: spell_out(key) for key in labels})


def fit_keys(sentence: Words, labels: Labels, width: float = HEADLINE_ROOM) -> Words:
    """Shorten the whole keys in a sentence as far as its width requires."""
    if widest(sentence) <= width:
        return sentence
    return fit_sentence(sentence, spell_labels(labels).values(), width)


def fit_command(command: str, labels: Labels, width: float) -> str:
    """Shorten a command until it fits: first its shared folders, then long values, then the middle
    of its keys, and finally its end.

    >>> labels = label_keys(frozenset({"/config/shop/replicas", "/config/shop/image"}))
    >>> [fit_command("put /config/shop/image nginx", labels, width) for width in (300, 150)]
    ['put /config/shop/image nginx', 'put shop/image nginx']
    """
    text = spell_out(command)
    for value_width in VALUE_WIDTHS:
        fitted = fit_keys(as_bilingual(text), labels, width).en
        # A new ellipsis means that a key was cut, and values are to be shortened before that.
        if text_width(fitted) <= width and fitted.count("…") == text.count("…"):
            return fitted
        text = label_command(command, spell_labels(labels), value_width)
    return fit(fit_keys(as_bilingual(text), labels, width).en, width)


def key_of(command: str) -> str:
    """Return the key of a command, or an empty text if it is not about one.

    >>> key_of('put "my key" 1'), key_of("compact 3")
    ('my key', '')
    """
    verb, *words = _WORD.findall(command)
    return _strip_quotes(words[0]) if words and verb in ("put", "get", "delete", "watch") else ""


def _strip_quotes(word: str) -> str:
    with suppress(ValueError):  # the text of a comparison does not escape its key
        return str(json.loads(word)) if word.startswith('"') else word
    return word


@lru_cache(maxsize=4096)
def value_text(value: str, width: float, size: float) -> str:
    """Return the beginning of a value that fits into a width, even in bold."""
    return fit(printable(value[:LONGEST]), width / BOLD, size)


def bold_width(text: str, size: float) -> float:
    """Return the room that a whole text needs in bold."""
    return text_width(printable(text[:LONGEST]), size) * BOLD + 0.01


def label_command(
    command: str, labels: Labels, width: float = KEY_ROOM, *, values: Labels = NO_LABELS
) -> str:
    """Return a command with labels for its keys. A value without a label is cut to `width` px."""
    words = _WORD.findall(command)[:_MAX_COMMAND_WORDS]
    shortened = []
    for previous_word, word in pairwise(["", *words]):
        if previous_word in BEFORE_KEYS:
            shortened.append(label_key(_strip_quotes(word), labels))
        elif word in KEYWORDS:
            shortened.append(word)
        else:
            shortened.append(values.get(_strip_quotes(word)) or value_text(word, width, 13))
    return " ".join(shortened)
