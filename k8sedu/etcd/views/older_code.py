"""Ranks and shorteners as release 0.4.0 offered them.

Only older programs use them, through the table in `k8sedu/loading/older_paths.py`.
"""

from k8sedu.etcd.txn_trace import Comparison
from k8sedu.etcd.views.key_labels import label_command, printable
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.lease.film import OUTCOMES
from k8sedu.etcd.views.lease.moments import ID_ROOM
from k8sedu.etcd.views.term_revision.film import ROLES
from k8sedu.etcd.views.term_revision.moments import Write
from k8sedu.etcd.views.term_revision.notes import name_write
from k8sedu.etcd.views.trees.captions import describe_condition
from k8sedu.language import Words
from k8sedu.stage.animation.story import MAX_DETAILS_PER_TOPIC
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.text_metrics import fit

SHARED = "…/"
LETTERS = 24
MOST_OF = dict.fromkeys(("keep_alive", "lease_grant", "put", "old_deadline"), MAX_DETAILS_PER_TOPIC)
RANKS = dict.fromkeys(MOST_OF, 1) | dict.fromkeys((*KINDS, *ROLES, *sorted(OUTCOMES)), 0)


def within(folder: str, key: str) -> str:
    """Return a key without the folder that all keys share.

    >>> within("/registry/pods/", "/registry/pods/web-3"), within("/registry/pods/", "/db")
    ('…/web-3', '/db')
    """
    is_inside = folder and key != folder and key.startswith(folder)
    return SHARED + key.removeprefix(folder) if is_inside else key


def tail(text: str, width: float, size: float = 14) -> str:
    """Cut off the beginning of a text that is too long."""
    return fit(text[::-1], width, size)[::-1]


def key_text(key: str, width: float, size: float) -> str:
    """Return as much of a key as fits into a width, even in bold."""
    return label_names([printable(key)], width, size, weight=600)[printable(key)]


def key_label(folder: str, key: str) -> str:
    """Return the label of a key in a folder."""
    return key_text(within(folder, key), 130, 13)


def command_text(command: str, folder: str, width: float) -> str:
    """Shorten each key and value of a command to a width."""
    labels = Labels({word: key_text(within(folder, word), width, 13) for word in command.split()})
    return label_command(command, labels, width)


def condition_texts(row: Comparison, folder: str) -> list[str | Words]:
    """Return a comparison with the value that it saw, and shorter wordings."""
    return describe_condition(row, Labels({row["key"]: key_label(folder, row["key"])}))


def short_id(lease: int) -> str:
    """Shorten the ID of a lease."""
    return tail(str(lease), ID_ROOM, 13)


def short(write: Write, room: float = 96) -> str:
    """Return a write's command without its value."""
    return fit(name_write(write), room)


LEADER_COLORS = ("blue", "purple", "green", "sky")
"""The colors of successive leaders up to release 0.5.0. A leader now has the color of its term."""
