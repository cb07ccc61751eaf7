"""Shorten a counterexample until it is easy to understand.

A random schedule violates an invariant after a hundred actions, of which perhaps fifteen matter.
`k8sedu.sim.shrinking` finds those that matter. Then the commands are simplified, and the servers
are numbered in the order in which they first act.

Left out: reordering. Shorter schedules with a different order are not found.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from itertools import combinations

from k8sedu.raft.drivers.schedule import Action
from k8sedu.sim.shrinking import shrink_by_chunks, shrink_by_pairs

type Schedule = tuple[Action, ...]
type Attempt = Callable[[Sequence[Action]], Schedule | None]
"""A function that plays a schedule in a new group, and returns the actions up to the violation, or
None if no invariant was violated.
"""


def shrink(schedule: Sequence[Action], attempt: Attempt) -> Schedule:
    """Return a short schedule that still violates the invariant.

    >>> actions = [Action("timeout", name) for name in ("n1", "n2", "n3", "n1")]
    >>> def needs_two(actions):
    ...     return tuple(actions) if len({action.node for action in actions}) > 1 else None
    >>> [str(action) for action in shrink(actions, needs_two)]
    ['timeout n1', 'timeout n2']

    Raises:
        ValueError: the original schedule violates no invariant.
    """
    best = attempt(schedule)
    if best is None:
        raise ValueError("cannot shrink a schedule that violates no invariant.")
    while True:
        shorter = shrink_by_pairs(shrink_by_chunks(best, attempt), attempt)
        simpler = _simplify_schedule(shorter, attempt)
        if len(simpler) == len(best):
            return simpler
        best = simpler


def _simplify_schedule(best: Schedule, attempt: Attempt) -> Schedule:
    """Simplify the schedule without making it longer."""
    for position in range(len(best)):
        if position >= len(best):
            break  # a replacement has shortened the schedule
        for simpler_action in _suggest_simpler_actions(best[position]):
            candidate = attempt((*best[:position], simpler_action, *best[position + 1 :]))
            if candidate is not None and len(candidate) <= len(best):
                best = candidate
                break
    best = _merge_retries(best, attempt)
    # Numbering from 1 can turn a spare server into a member, so fall back on the numbers in use.
    for is_dense in (True, False):
        renumbered_schedule = attempt(_renumber_actors(best, dense=is_dense))
        if renumbered_schedule is not None and len(renumbered_schedule) <= len(best):
            return renumbered_schedule
    return best


def _merge_retries(best: Schedule, attempt: Attempt) -> Schedule:
    """Send a client's request directly to the server where its retry succeeds."""
    for first, second in combinations(range(len(best)), 2):
        request = best[first]
        retry = best[second]
        # The text of a request is "CLIENT COMMAND", and that of a retry is only the client.
        if (
            request.kind in ("request", "read")
            and retry.kind == "retry"
            and retry.text == request.text.partition(" ")[0]
        ):
            direct_request = Action(request.kind, retry.node, request.text)
            candidate = attempt(
                (*best[:first], *best[first + 1 : second], direct_request, *best[second + 1 :])
            )
            if candidate is not None and len(candidate) < len(best):
                return _merge_retries(candidate, attempt)
    return best


def _suggest_simpler_actions(action: Action) -> Iterator[Action]:
    """Return simpler actions to try in place of this one, simplest first."""
    kind, node, text = action
    client, _, command = text.partition(" ")
    if " #" in text:
        # "append_entries n1->n2 #2" is the second such message; try the first.
        yield Action(kind, node, text.partition(" #")[0])
    if kind == "request":
        # A proposal needs no client.
        yield Action("propose", node, "x=1")
        if "+=" not in command:
            yield Action(kind, node, f"{client} x=1")
    if kind == "change":
        yield Action("propose", node, "x=1")
    if kind == "change" and text.startswith("joint: "):
        yield Action(kind, node, text.removeprefix("joint: "))
    if kind == "change" and "," in text:
        for part in text.split(", "):
            yield Action(kind, node, part)


def _renumber_actors(schedule: Schedule, *, dense: bool) -> Schedule:
    """Renumber servers and clients in the order in which they first act: as 1, 2, 3, … if `dense`,
    otherwise with the numbers that are already in use.
    """
    text = "\n".join(str(action) for action in schedule)
    for letter in "nc":  # servers are n1, n2, …, and clients are c1, c2, …
        by_appearance = list(dict.fromkeys(re.findall(rf"\b{letter}\d+\b", text)))
        by_number = sorted(by_appearance, key=lambda name: int(name[1:]))
        new_names = {
            old: f"{letter}{number}" if dense else by_number[number - 1]
            for number, old in enumerate(by_appearance, start=1)
        }
        if by_appearance:
            any_name = "|".join(rf"\b{name}\b" for name in by_appearance)
            text = re.sub(any_name, _make_replacer(new_names), text)
    return tuple(Action.parse(line) for line in text.splitlines())


def _make_replacer(replacements: dict[str, str]) -> Callable[[re.Match[str]], str]:
    return lambda match: replacements[match[0]]
