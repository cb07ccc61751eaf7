"""Invariants and progress conditions are plain functions that assert something about the world.

An *invariant* must hold after every step. A *progress condition* must come true once the network is
calm. The first paragraph of the docstring says what the rule demands, and the message of the
`assert` says what happened instead.

Rules see what no node can see: the variables of all nodes, and the history of the clients'
requests.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from k8sedu.language import Words, as_bilingual
from k8sedu.protocol.data import unpack
from k8sedu.protocol.errors import BrokenError, CodeError, Kind, Violation, refusal


class Call(NamedTuple):
    """One request of a client. Its times count the calls and answers that came before."""

    client: str
    request: tuple[Any, ...]
    called: int
    returned: int | None = None
    """None while the client waits."""
    answer: Any = None


@dataclass(eq=False, repr=False)
class World:
    """What a rule can look at."""

    nodes: dict[str, Any]
    """The nodes by name. A rule must not change them."""
    history: tuple[Call, ...] = ()
    """The requests that clients have noted with `called` and `returned`."""
    past: dict[Any, Any] = field(default_factory=dict)
    """The rules' own notes on earlier states of this run, such as the leader of each term."""
    down: tuple[str, ...] = ()
    """The nodes that stay down while the network is calm."""
    actor: str = ""
    """The only node that has changed since the invariants were checked, or "" if it may be any."""


type Rule = Callable[[World], object]


def in_chinese[RuleT: Callable[..., object]](sentence: str) -> Callable[[RuleT], RuleT]:
    """Return a decorator that gives a rule the Chinese version of its docstring."""

    def attach(rule: RuleT) -> RuleT:
        vars(rule)["chinese"] = sentence
        return rule

    return attach


def wording(rule: Rule) -> Words:
    """Return what a rule demands: the first paragraph of its docstring, or else its name."""
    text = rule.__doc__ or _name_rule(rule)
    first_paragraph = text.strip().split("\n\n")[0]
    english = " ".join(first_paragraph.split())
    return Words(english, getattr(rule, "chinese", english))


def check(rules: Iterable[Rule], world: World, kind: Kind = "invariant") -> None:
    """Check rules in order. A rule fails if an `assert` fails or if it returns False.

    >>> def nobody_waits(world):
    ...     '''Every request is answered.'''
    ...     assert all(call.returned for call in world.history), "c1 waits"
    >>> try:
    ...     check([nobody_waits], World({}, history=(Call("c1", ("read",), called=0),)))
    ... except BrokenError as error:
    ...     print(error)
    The invariant "Every request is answered" is violated: c1 waits.

    Raises:
        BrokenError: a rule does not hold.
        CodeError: a rule raised another exception, for example for a misspelled variable.
    """
    for rule in rules:
        try:
            if rule(world) is not False:
                continue
            detail: object = ""
        except AssertionError as error:
            detail = error.args[0] if error.args else ""
        except CodeError:
            raise
        except Exception as error:
            raise _make_rule_error(rule, error) from error
        # Inside a test, pytest appends its own explanation to the message.
        message = (
            detail
            if isinstance(detail, Words)
            else as_bilingual(str(detail).partition("\nassert ")[0])
        )
        raise BrokenError(Violation(_name_rule(rule), wording(rule), message, kind))


def extend_history(
    history: tuple[Call, ...], client: str, action: str, packed: bytes
) -> tuple[Call, ...]:
    """Return the history after a client has "called" or "returned".

    Raises:
        CodeError: the client notes an answer, but has no open request.
    """
    now = len(history) + sum(call.returned is not None for call in history)
    if action == "called":
        return (*history, Call(client, unpack(packed), now))
    for index, call in reversed(list(enumerate(history))):
        if call.client == client and call.returned is None:
            answered = call._replace(returned=now, answer=unpack(packed))
            return (*history[:index], answered, *history[index + 1 :])
    raise refusal(
        "{client} calls returned without an open request; call called first, and ignore an answer "
        "that arrives twice",
        "{client} 调用了 returned，但没有未完成的请求；请先调用 called，并忽略重复到达的回答",
        client=client,
    )


def _name_rule(rule: Rule) -> str:
    return getattr(rule, "__name__", type(rule).__name__)


def _make_rule_error(rule: Rule, error: Exception) -> CodeError:
    if isinstance(error, AttributeError) and error.name:
        return refusal(
            "the rule {rule} reads the variable {name}, which this {cls} does not have; check the "
            "spelling, and set it in __init__",
            "规则 {rule} 要读取变量 {name}，但这个 {cls} 没有该变量；请检查拼写，并在 __init__ 中设置它",
            rule=_name_rule(rule),
            name=error.name,
            cls=type(error.obj).__name__,
        )
    return refusal(
        "the rule {rule} cannot be checked, because it raises {kind}: {error}",
        "无法检查规则 {rule}，因为它抛出了 {kind}：{error}",
        rule=_name_rule(rule),
        kind=type(error).__name__,
        error=error,
    )
