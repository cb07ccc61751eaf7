"""How users name keys and leases, and the state of a key in words."""

import re
from collections.abc import Collection

from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.key_labels import spell_out
from k8sedu.language import Words, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow


def find_lease(name: str, known_names: Collection[str]) -> int:
    """Return the lease of a run that a name means, or 0. A key that is a number comes first.

    >>> [find_lease(name, ["lease 7", "lease 8", "8"]) for name in ("7", "lease/8", "8", "9")]
    [7, 8, 0, 0]
    """
    match = re.fullmatch(r"(?:(?:lease|租约)[ /]*)?([0-9]{1,19})", name, re.IGNORECASE)
    if match is None or (name.isdecimal() and name in known_names):
        return 0
    lease = int(match[1])
    return lease if f"lease {lease}" in known_names else 0


def read_key(name: str) -> str:
    """Return a name without the word that marks it as a key."""
    return re.sub(r"^key[ /]", "", name)


def list_value_facts(
    value: str, *, create_revision: int, mod_revision: int, version: int, lease: int
) -> list[Fact]:
    """Return the fields of a key that exists."""
    return [
        state_fact("value {v}", "值 {v}", v=spell_out(value)),
        state_fact("create revision {r}", "创建修订版本 {r}", r=create_revision),
        state_fact("mod revision {r}", "修改修订版本 {r}", r=mod_revision),
        state_fact("version {v}", "版本 {v}", v=version),
        state_fact("lease {n}", "租约 {n}", n=lease)
        if lease
        else state_fact("no lease", "没有租约"),
    ]


def describe_key(key: str, facts: list[Fact]) -> Words:
    """Return the state of a key as one line."""
    return StateRow(say("key {k}", "键 {k}", k=spell_out(key)), tuple(facts)).text


def join_caption(headline: Words, sentence: Words) -> Words:
    """Return a picture's headline and its caption as one text."""
    return say(
        "{headline}. {sentence}", "{headline}。{sentence}", headline=headline, sentence=sentence
    )
