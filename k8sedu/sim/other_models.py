"""Answer a word of another model with this model's line for the same purpose.

The answer comes from the models' vocabularies: which of them know the word, what they use it for
(`k8sedu.sim.purposes`), and what this model has for that. A new line therefore needs nothing here.

>>> from k8sedu.sim.faults import read_faults
>>> read_faults("delete web", "borg")
Traceback (most recent call last):
k8sedu.sim.other_models.UnknownLineError: 'delete web' is not a line for Borg; to remove a job,
write 'cancel JOB'
"""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import dropwhile
from pkgutil import resolve_name
from typing import Any, NamedTuple, Protocol, cast

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas, say
from k8sedu.sim.grammar import FaultError
from k8sedu.sim.purposes import Purpose, Purposes
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace.frozen import short

SEMICOLON = Words("; ", "；")
THINGS = {
    "server": Words("server", "服务器"),
    "machine": Words("machine", "机器"),
    "node": Words("node", "节点"),
    "job": Words("job", "作业"),
    "container": Words("container", "容器"),
}
"""What a kind acts on → its words, if they differ between the languages."""
EVERYDAY_VERBS = {"add": Purpose.ADD_WORK, "remove": Purpose.REMOVE_WORK}
"""Raft has these words for its servers, but a user who types them may never have seen Raft."""


class Lines(Protocol):
    """What this module uses of a model's vocabulary; `k8sedu.sim.kinds.Kinds` has the rest."""

    purposes: Purposes

    def name_line(self, text: str) -> str:
        """Return the name of the line that a text begins, or an empty string."""

    def list_lines(self) -> list[str]:
        """Return the syntax of all lines."""

    def read(self, text: str, at_us: int) -> Any:
        """Parse a line."""

    def name_thing(self, line: str) -> str:
        """Return the first thing that a line can act on."""


class Model(NamedTuple):
    """A model whose words users carry over to the others."""

    system: str
    title: Words
    call: str
    """Its `simulate`, as a program writes it after `from k8sedu import …`."""

    @property
    def lab(self) -> str:
        """The call that opens its lab."""
        return (
            "kube.pod_lab()"
            if self.system == "kube.kubelet"
            else self.call.replace("simulate", "lab()")
        )

    @property
    def lines(self) -> Lines:
        """The model's vocabulary."""
        return cast("Lines", vocabulary_of(self.system))


CLUSTER = Model("kube", Words("a cluster", "集群"), "kube.simulate")
MODELS = (
    Model("raft", as_bilingual("Raft"), "raft.simulate"),
    Model("etcd", as_bilingual("etcd"), "etcd.simulate"),
    Model("borg", as_bilingual("Borg"), "borg.simulate"),
    Model("kube.scheduler", Words("the scheduler", "调度器"), "scheduler.simulate"),
    Model("kube.proxy", Words("a Service", "Service"), "service.simulate"),
    Model("kube.kubelet", Words("a single node", "单个节点"), "kube.kubelet.simulate"),
    CLUSTER,
)


class UnknownLineError(FaultError):
    """Raised for a line that a model does not have.

    The other models load only when the message is shown, because some callers merely try a text.
    """

    def __init__(self, message: str, text: str = "", lines: Lines | None = None) -> None:
        """Keep the message for a text that is no model's line. Without `lines`, it is final."""
        super().__init__(message)
        self._text = text
        self._lines = lines

    def __str__(self) -> str:
        advice = describe_foreign_line(self._lines, self._text) if self._lines else ""
        return advice or super().__str__()

    def __reduce__(self) -> tuple[Any, ...]:
        return FaultError, (str(self),)


def describe_foreign_line(lines: Lines, text: str) -> str:
    """Return what to write instead of another model's line, or an empty string if it is none."""
    models = _load_models()
    model = next((model for model in models if model.lines is lines), None)
    owners = [other for other in models if other is not model and other.lines.name_line(text)]
    if model is None or not owners:
        return ""
    lead = say(
        "{text} is not a line for {model}",
        "{model} 没有 {text} 这样的行",
        text=short(text),
        model=model.title,
    )
    purposes = _find_purposes(owners, text)
    wanted = {*purposes, EVERYDAY_VERBS.get(text.lower().split()[0])}
    if offers := [offer_line(lines, purpose) for purpose in lines.purposes if purpose in wanted]:
        return join_with_commas([lead, *offers], SEMICOLON).in_()
    denial = say("{lead}, which has no other word for it", "{lead}，也没有其他写法", lead=lead)
    clauses = [denial, _name_owners(owners, purposes), *_suggest_namesakes(lines, text)]
    return join_with_commas(clauses, SEMICOLON).in_()


def find_counterpart(system: str, text: str) -> tuple[str, list[str]]:
    """Return another lab that has a line, if any, and this system's forms for the same purpose.

    >>> find_counterpart("borg", "kubectl delete pod web-0")
    ('kube.lab()', ['cancel JOB'])
    """
    others = [model for model in _load_models() if model.system != system]
    owners = [model for model in others if model.lines.name_line(text)]
    if text.lower().split()[0] == "kubectl" and system != CLUSTER.system:
        lab = CLUSTER.lab  # a live page may not have loaded the cluster
    elif owners:
        # A cluster has nearly every word, so a smaller lab is the better guess.
        lab = next((model for model in owners if _accepts(model.lines, text)), owners[0]).lab
    else:
        return "", []
    wanted = {*_find_purposes(owners, text), EVERYDAY_VERBS.get(text.lower().split()[0])}
    purposes: Purposes = getattr(vocabulary_of(system), "purposes", {})
    return lab, [forms[0] for purpose, forms in purposes.items() if purpose in wanted]


def advise_on_arguments(lines: Lines, text: str) -> Words | None:
    """Return the right form of a line whose word this model knows, but whose arguments are those of
    another model, such as `delete web` in a cluster.
    """
    name = lines.name_line(text)
    candidates = {
        purpose: line
        for purpose, (line, *_) in lines.purposes.items()
        if lines.name_line(line) == name
    }
    # `taint node n1 …` has the right form already, and `taint nodes n1 …` too.
    beginning = " ".join(text.removeprefix("kubectl ").split()[:2]).removesuffix("s")
    if not candidates or any(
        line.startswith(f"{beginning} ") and beginning != name for line in candidates.values()
    ):
        return None
    others = (model for model in _load_models() if model.lines is not lines)
    owners = [model for model in others if _accepts(model.lines, text)]
    purposes = (purpose for purpose in _find_purposes(owners, text) if purpose in candidates)
    return next((offer_line(lines, purpose) for purpose in purposes), None)


def offer_line(lines: Lines, purpose: Purpose) -> Words:
    """Return a clause with the model's line for a purpose.

    >>> offer_line(CLUSTER.lines, Purpose.CUT_OFF).en
    "to cut a node off, write 'cut off NAME'"
    """
    line = lines.purposes[purpose][0]
    thing = lines.name_thing(line)
    aim = say(*purpose.value, thing=THINGS.get(thing, thing))
    return say("to {aim}, write {line!r}", "要{aim}，请写 {line!r}", aim=aim, line=line)


def list_calls_with(setting: str) -> list[str]:
    """Return each `simulate` that takes a setting.

    >>> list_calls_with("profile")
    ['scheduler.simulate']
    """
    calls = []
    for model in MODELS:
        with suppress(ImportError):  # a live page may lack this model
            simulate = resolve_name(f"k8sedu.{model.system}:simulate")
            if setting in getattr(simulate, "settings", ()):
                calls.append(model.call)
    return calls


def _load_models() -> list[Model]:
    models = []
    for model in MODELS:
        with suppress(ImportError):  # a live page has only the packages that its own model needs
            vocabulary_of(model.system)
            models.append(model)
    return models


def _accepts(lines: Lines, text: str) -> bool:
    try:
        lines.read(text, 0)
    except K8sEduError:
        return False
    return True


def _find_purposes(owners: Iterable[Model], text: str) -> list[Purpose]:
    """Return what a text is for in the models that know its word."""
    purposes = {
        purpose
        for owner in owners
        for purpose, examples in owner.lines.purposes.items()
        if any(_is_like(owner.lines, text, example) for example in examples)
    }
    return [purpose for purpose in Purpose if purpose in purposes]


def _is_like(lines: Lines, text: str, example: str) -> bool:
    """Return whether a text is the same line as an example, with the example's fixed arguments:
    `break app liveness` is not like `break CONTAINER readiness`.
    """
    arguments = dropwhile(str.islower, example.split())
    fixed_words = {word for word in arguments if re.fullmatch("[a-z0-9]+", word)}
    is_same_line = lines.name_line(text) == lines.name_line(example)
    return is_same_line and fixed_words <= set(text.lower().split())


def _name_owners(owners: list[Model], purposes: list[Purpose]) -> Words:
    """Return where such a line works. A cluster can do most of what the other models can."""
    if CLUSTER not in owners:
        for purpose in purposes:
            if purpose in CLUSTER.lines.purposes:
                line = CLUSTER.lines.purposes[purpose][0]
                return say(
                    "in {call}, write {line!r}",
                    "在 {call} 中请写 {line!r}",
                    call=CLUSTER.call,
                    line=line,
                )
    calls = join_with_and(owner.call for owner in owners)
    return say("there is such a line in {calls}", "{calls} 中有这样的行", calls=calls)


def _suggest_namesakes(lines: Lines, text: str) -> Iterator[Words]:
    """Yield a clause with an unrelated line that begins with the same word, if there is one."""
    verb = text.lower().split()[0]
    if namesake := next((line for line in lines.list_lines() if line.split()[0] == verb), None):
        yield say("did you mean {line!r}?", "你是想写 {line!r} 吗？", line=namesake)
