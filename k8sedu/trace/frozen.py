"""Immutable mappings, from which the steps of a run are built.

A step's frame is a tree of immutable mappings. The next frame shares every branch that has not
changed. Sharing costs nothing, and it is safe because branches are immutable.

Left out: sets and bytes. Frames are saved as text, so they contain only None, booleans, numbers,
strings, tuples and `Frozen`s.
"""

from operator import itemgetter
from typing import Any, NoReturn

from k8sedu.loading.suggestions import did_you_mean, suggesting

MAX_KEY_PROPERTIES = 2_000
"""Maximum number of names for which `Frozen` gets a property; see `Frozen.__getattr__`."""


class Frozen(dict[str, Any]):
    """An immutable mapping whose values can also be read as attributes.

    It is a `dict` without the methods that change it: a run creates millions of these, and no other
    type in Python is created faster. Values are neither copied nor frozen: pass tuples and other
    `Frozen`s, or call `freeze`. Use brackets for a key that is also the name of a `dict` method
    (`"items"`, `"keys"`).

    >>> node = Frozen(role="follower", term=3)
    >>> node.role, node["term"]
    ('follower', 3)
    >>> node.evolve(role="leader")
    Frozen(role='leader', term=3)
    >>> node == {"role": "follower", "term": 3}
    True
    >>> node.term = 4
    Traceback (most recent call last):
    TypeError: a Frozen is immutable; .evolve(...) returns a changed copy
    """

    __slots__ = ()

    def _refuse_change(self, *_: Any, **__: Any) -> NoReturn:
        raise TypeError("a Frozen is immutable; .evolve(...) returns a changed copy")

    __setitem__ = __delitem__ = __ior__ = __setattr__ = __delattr__ = _refuse_change
    clear = pop = popitem = setdefault = update = _refuse_change

    def __getattr__(self, name: str) -> Any:
        """Return the value of a key that is read as an attribute for the first time.

        Python calls this only after all other ways have failed, which takes ten times as long as
        reading an attribute. A film reads millions of attributes. So the class gets a property for
        the name, which it uses from then on.
        """
        try:
            value = self[name]
        except KeyError:
            keys = ", ".join(map(str, self)) or "none"
            text = f"no key {name!r} here; the keys are: {keys}"
            raise suggesting(text, name, lambda: did_you_mean(name, map(str, self))) from None
        # The properties are never removed, so their number is limited.
        if not name.startswith("_") and len(vars(Frozen)) < MAX_KEY_PROPERTIES:
            setattr(Frozen, name, property(itemgetter(name)))
        return value

    def __dir__(self) -> list[str]:
        """Return the keys and methods for the Tab key, without the properties for other keys."""
        members = [name for name, value in vars(Frozen).items() if not isinstance(value, property)]
        keys = filter(str.isidentifier, map(str, self))
        names = {*dir(dict), *members} - {"clear", "pop", "popitem", "setdefault", "update"}
        return sorted({*names, *keys})

    def __missing__(self, key: object) -> NoReturn:
        raise _NoKeyError(key)

    def __hash__(self) -> int:  # type: ignore[override]  # dict has no hash because it is mutable; this one is not
        return hash(frozenset(self.items()))

    def __reduce__(self) -> tuple[type[Frozen], tuple[dict[str, Any]]]:
        # By default, pickle would fill the new mapping with `__setitem__`, which is refused.
        return Frozen, (dict(self),)

    def __copy__(self) -> Frozen:
        return self

    def __deepcopy__(self, memo: object) -> Frozen:
        return self

    def copy(self) -> Frozen:
        """Return the same object: immutable values need no copies."""
        return self

    def evolve(self, **changes: Any) -> Frozen:
        """Return a new mapping with these values changed or added; the rest is shared."""
        return Frozen(self, **changes)

    def without(self, *keys: str) -> Frozen:
        """Return a new mapping without these keys, which need not exist; the rest is shared."""
        return Frozen({key: value for key, value in self.items() if key not in keys})

    def __repr__(self) -> str:
        items = [f"{key}={short(value)}" for key, value in list(self.items())[:12]]
        return f"Frozen({', '.join(items)}{', …' if len(self) > 12 else ''})"


def freeze(value: Any) -> Any:
    """Convert all lists to tuples and all mappings to `Frozen`s, at every level; O(size of the
    value).

    >>> freeze({"log": [[1, 1, "x=4"]]})
    Frozen(log=((1, 1, 'x=4'),))
    """
    kind = type(value)
    if kind is str:  # a shortcut: most values are strings
        return value
    if isinstance(value, dict):
        return Frozen({key: freeze(inner) for key, inner in value.items()}) if value else _EMPTY
    # A named tuple stays as it is, because a plain one would lose its field names.
    if isinstance(value, list) or kind is tuple:
        return tuple(map(freeze, value))
    return value


_EMPTY = Frozen()
_NoKeyError: Any = type("KeyError", (KeyError, AttributeError), {"__module__": "builtins"})
"""The error for a missing key. The properties for keys raise it, too, so it is also an
`AttributeError`; then Python calls `Frozen.__getattr__`, which has a better message.
"""


def short(value: object) -> str:
    """Format a value as one short string, for tables and for the contents of a `Frozen`."""
    text = repr(value)
    return text if len(text) <= 60 else text[:59] + "…"
