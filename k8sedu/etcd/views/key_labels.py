"""Keys and values as labels of etcd's pictures, however long they are.

The keys of Kubernetes all begin with `/registry/`, and often share much more. A label leaves out
what all keys share. If it is still too long, it keeps its first part, which explains the order of
the index, and its last part, which is the object's name.

Left out: a promise that two labels differ. A click on a key or a record shows the whole key.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import pairwise, takewhile

from k8sedu.etcd.commands import FORMS
from k8sedu.etcd.frames import StoreFrame
from k8sedu.etcd.inspection.one_line import CONTROL
from k8sedu.stage.text_metrics import BOLD, fit, text_width

LONGEST = 48
"""The most characters of a key or a value that a label can need."""
SHARED = "…/"
"""What stands for the folder of all keys."""
LONG_FOLDER = len("/registry/")
BEFORE_KEYS = {"put", "get", "delete", "watch", "to", "mod", "create", "version", "value"}
"""The words of a command that are followed by a key."""
KEYWORDS = {*FORMS, *BEFORE_KEYS, "prefix", "serializable"}


def printable(text: str) -> str:
    r"""Return a key or a value as one visible line in which `**` does not mean bold.

    >>> printable("a\nb"), printable("")
    ('a·b', '""')
    """
    if not text.strip():
        return f'"{text[:1]}"'
    return re.sub(r"\*(?=\*)", "*\u2060", CONTROL.sub("·", text))


def shared_folder(frame: StoreFrame) -> str:
    """Return the folder that contains all keys of a store, if it is long enough to be left out."""
    nodes, ends = frame["index"]["nodes"], []
    for side in (0, -1):
        node = nodes[frame["index"]["root"]]
        while node["children"]:
            node = nodes[node["children"][side]]
        ends.append(node["keys"][side] if node["keys"] else "")
    pairs = zip(*(key.split("/")[:-1] for key in ends), strict=False)
    folder = "".join(f"{name}/" for name, _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    return folder if len(folder) >= LONG_FOLDER else ""


def within(folder: str, key: str) -> str:
    """Return a key without the folder that all keys share.

    >>> within("/registry/pods/", "/registry/pods/web-3"), within("/registry/pods/", "/db")
    ('…/web-3', '/db')
    """
    is_inside = folder and key != folder and key.startswith(folder)
    return SHARED + key.removeprefix(folder) if is_inside else key


@lru_cache(maxsize=4096)
def key_text(key: str, width: float, size: float) -> str:
    """Return as much of a key as fits into a width, even in bold.

    >>> [key_text("…/services/default/web", width, 13) for width in (200, 140, 90, 60)]
    ['…/services/default/web', 'services/…/web', 'serv…/web', '…/web']
    """
    texts = map(printable, _shorter(key))
    return next((text for text in texts if text_width(text, size) * BOLD <= width), "…")


def _shorter(key: str) -> Iterator[str]:
    """Yield a key, and then ever shorter forms of it."""
    if len(key) <= LONGEST:
        yield key
    parts = re.fullmatch(r"(/?[^/]+)(/.*)?/([^/]+/?)", key.removeprefix(SHARED), re.DOTALL)
    if parts:
        first, middle, last = parts[1][:LONGEST], parts[2], parts[3][-LONGEST:]
        if last == parts[3] and first == parts[1]:
            yield f"{first}/…/{last}" if middle else f"{first}/{last}"
            yield from (f"{first[:end]}…/{last}" for end in range(len(first), 2, -1))
        if len(last) <= 10:
            yield f"…/{last}"
        else:
            yield from (f"{first[:4]}…{last[start:]}" for start in range(len(last) - 4))
    end = key[-LONGEST:]
    yield from (f"…{end[start:]}" for start in range(1, len(end)))


@lru_cache(maxsize=4096)
def value_text(value: str, width: float, size: float) -> str:
    """Return the beginning of a value that fits into a width, even in bold."""
    return fit(printable(value[:LONGEST]), width / BOLD, size)


def bold_width(text: str, size: float) -> float:
    """Return the room that `key_text` or `value_text` needs for a whole text."""
    return text_width(printable(text[:LONGEST]), size) * BOLD + 0.01


def key_label(folder: str, key: str) -> str:
    """Return a key as it appears in a label. `folder` is the beginning that all keys share."""
    return key_text(within(folder, key), 130, 13)


def command_text(command: str, folder: str, width: float) -> str:
    """Shorten each key and value of a command to a width, so that none of its words is lost."""
    words = re.findall(r'"(?:[^"\\]|\\.)*"|\S+', command)[:24]
    short = []
    for before, word in pairwise(["", *words]):
        if before in BEFORE_KEYS:
            short.append(key_text(within(folder, word), width, 13))
        else:
            short.append(word if word in KEYWORDS else value_text(word, width, 13))
    return " ".join(short)
