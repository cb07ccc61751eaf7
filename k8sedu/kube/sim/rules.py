"""Rules of controllers that you can switch off in a run, to see what happens without them."""

from collections.abc import Iterable

from k8sedu.errors import K8sEduError
from k8sedu.language import Words

RULES = {
    "expectations": Words(
        "A controller acts again only after it has seen its own last writes.",
        "控制器看到自己上次的写入以后，才会再次行动。",
    ),
}
"""Name → text of the rule."""


class RuleError(K8sEduError, ValueError):
    """Raised if a rule does not exist."""


def validate_rule_names(names: Iterable[str]) -> tuple[str, ...]:
    """Return the names of rules without duplicates, in the order of `RULES`.

    >>> validate_rule_names(["expectations"])
    ('expectations',)

    Raises:
        RuleError: there is no such rule.
    """
    requested = (names,) if isinstance(names, str) else tuple(names)
    unknown = next((name for name in requested if name not in RULES), None)
    if unknown is not None:
        raise RuleError(f"got the rule {unknown!r}, expected one of {', '.join(RULES)}")
    return tuple(name for name in RULES if name in requested)
