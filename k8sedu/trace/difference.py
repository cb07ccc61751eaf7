"""Compute the changes between two frozen values, as data that fits into a line of JSON.

A frame of a five-member group has about a hundred values, and a step changes about five of them.
`difference` finds these changes. It is fast because it skips every branch that is the same object
in both frames. A difference is one of these:

- `{}`: nothing changed
- `{key: difference, …}`: a mapping in which these keys changed; `[]` in place of a difference means
  that the key was removed
- `[value]`: the value was replaced by this one
- `[keep, tail]`: a sequence that keeps its first `keep` items, followed by `tail`; logs usually
  change this way

Left out: items that move or change in the middle of a sequence; everything after the first change
is written again. JSON has only one kind of sequence, so a list and a tuple with the same items
count as equal.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.errors import K8sEduError, choices
from k8sedu.trace.frozen import Frozen, freeze

type Difference = dict[str, Any] | list[Any]


class DifferenceError(K8sEduError, ValueError):
    """A difference that does not match the value to which it is applied."""


def difference(old: Any, new: Any) -> Difference:
    """Return the changes that turn the old value into the new one; O(size of the unshared parts).

    >>> old = Frozen(role="candidate", term=3, log=("a", "b"))
    >>> difference(old, old.evolve(role="leader", log=("a", "b", "c")))
    {'role': ['leader'], 'log': [2, ('c',)]}
    """
    if old is new:
        return {}
    if isinstance(old, dict) and isinstance(new, dict):
        return _mapping_difference(old, new)
    if isinstance(old, list | tuple) and isinstance(new, list | tuple):
        return _sequence_difference(old, new)
    # Types count, too: 1, 1.0 and True are equal, but a loaded frame must have the right one.
    return {} if type(old) is type(new) and old == new else [new]


def patch(old: Any, changes: Difference) -> Any:
    """Apply the result of `difference` to the old value. Unchanged branches are shared.

    >>> patch(Frozen(role="candidate", votes=3), {"role": ["leader"], "votes": []})
    Frozen(role='leader')

    Raises:
        DifferenceError: the difference was made from a different value, or is not a difference.
    """
    match changes:
        # This pattern matches every mapping, not only the empty one.
        case {}:
            return _patch_mapping(old, changes) if changes else old
        case [value]:
            return freeze(value)
        case [int(keep), (list() | tuple()) as tail] if isinstance(old, tuple):
            if 0 <= keep <= len(old):
                return (*old[:keep], *freeze(tail))
    raise DifferenceError(
        f"{changes!r} does not match {old!r}, expected {{key: difference}}, [value] or [keep, tail]"
    )


def _patch_mapping(old: Any, changes: Mapping[str, Any]) -> Frozen:
    if not isinstance(old, dict):
        raise DifferenceError(
            f"cannot update the keys {', '.join(changes)}: {old!r} is not a mapping"
        )
    new = dict(old)
    for key, change in changes.items():
        if change != []:
            new[key] = patch(new.get(key), change)
        elif key in new:
            del new[key]
        else:
            raise DifferenceError(
                f"the key {key!r} cannot be removed{choices(new, nothing='no keys are left')}"
            )
    return Frozen(new)


def _mapping_difference(old: Mapping[str, Any], new: Mapping[str, Any]) -> Difference:
    changes: dict[str, Any] = {key: [] for key in old if key not in new}
    order = [key for key in old if key in new]
    for key, value in new.items():
        if key not in old:
            changes[key] = [value]
            order.append(key)
        elif (before := old[key]) is not value and (change := difference(before, value)):
            changes[key] = change
    # `patch` adds new keys at the end. Views draw in key order, so a mapping with any other order
    # is stored whole.
    return changes if order == list(new) else [new]


def _sequence_difference(old: Sequence[Any], new: Sequence[Any]) -> Difference:
    keep = 0
    for before, after in zip(old, new, strict=False):
        if before is not after and difference(before, after):
            break
        keep += 1
    if keep == len(old) == len(new):
        return {}
    return [keep, new[keep:]] if keep else [new]
