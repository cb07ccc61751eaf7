r"""Judges for etcd. The model's store runs a student's commands, and the judges check its responses
and its final content.

A student's answer is one or more commands, in the syntax of `k8sedu.etcd.commands`. An additional
command, `wait 3000`, lets 3,000 milliseconds pass, so that leases can expire. Each judge checks one
property of the run.

>>> holds({"a": "2"}).fault("put a 1\nput a 2"), holds({"a": None}).fault("put a 1")
('', 'leaves a = "1", expected no key a')

Source: `k8sedu.etcd.etcdserver.server`, whose responses are compared with those of a real etcd.
Left out: clusters. A store's responses do not depend on the number of members.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import Any, Literal, NamedTuple

from k8sedu import etcd
from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import (
    CompactionRequest,
    DeleteRangeRequest,
    KeyValue,
    LeaseGrantRequest,
    LeaseRevokeRequest,
    PutRequest,
    RangeRequest,
    RangeResponse,
    TxnRequest,
    TxnResponse,
)
from k8sedu.etcd.commands import parse
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.homework.assignment.judging import Judge, all_of, choose_translation, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.language import Words

LINES_MAX = 100
CHARACTERS_MAX = 10_000
WAIT = re.compile(r"wait (\d{1,9})")
KINDS: dict[str, type] = {
    "put": PutRequest,
    "get": RangeRequest,
    "delete": DeleteRangeRequest,
    "txn": TxnRequest,
    "compact": CompactionRequest,
    "grant": LeaseGrantRequest,
    "revoke": LeaseRevokeRequest,
}


class Step(NamedTuple):
    """One command, its response or error, and the store's revision after the command."""

    line: str
    request: Any
    response: Any
    refusal: str
    revision: int


class Story(NamedTuple):
    """The result of running commands on a fresh store."""

    steps: tuple[Step, ...]
    server: Server

    def kvs(self) -> list[KeyValue]:
        """Return all keys at the end, in order."""
        # In etcd, the range from "\0" to "\0" means all keys.
        return self.server.store.find(b"\0", b"\0")

    def value(self, key: str) -> KeyValue | None:
        """Return the final value of a key."""
        return self.server.store.get(key)


def carry_out(lines: Iterable[str]) -> Story:
    """Run commands on a fresh store. Commands that the store rejects are part of the result.

    >>> story = carry_out(["put a 1", "get b at 9", "grant 7 5", "put a 2 lease 7", "wait 6000"])
    >>> (
    ...     [step.refusal[-15:] for step in story.steps if step.refusal],
    ...     story.value("a"),
    ...     story.steps[-1].revision,
    ... )
    (['future revision'], None, 4)

    Raises:
        CommandError: a line is not a command.
    """
    server = Server()
    now_ms = 0
    steps = []
    for line in (line.strip() for line in lines):
        request = None
        response = None
        refusal = ""
        wait = WAIT.fullmatch(line)
        if wait:
            now_ms += int(wait[1])
            server.expire(now_ms=now_ms)
        elif line:
            request = parse(line)
            try:
                response = server.do(request, now_ms=now_ms)
            except EtcdError as error:
                refusal = str(error)
        if line:
            steps.append(Step(line, request, response, refusal, server.store.revision))
    return Story(tuple(steps), server)


@lru_cache(maxsize=256)  # several judges check the same commands
def _run_script(text: str, before: tuple[str, ...], after: tuple[str, ...]) -> Story | Words:
    """Run an answer between other clients' commands, or return why it cannot run."""
    if len(text) > CHARACTERS_MAX or text.count("\n") > LINES_MAX:
        english = f"is longer than {LINES_MAX} lines; keep it short enough to follow"
        return Words(english, f"超过 {LINES_MAX} 行，应为人能看懂的命令")
    try:
        return carry_out((*before, *text.split("\n"), *after))
    except (K8sEduError, ValueError, RecursionError) as error:
        return Words(f"cannot be run: {error}", f"无法执行：{error}")


class Commands(Judge):
    """Checks one property of the commands' effect; `before` and `after` are commands from other
    clients.
    """

    def __init__(
        self,
        question: Callable[[Story], str],
        *,
        before: Iterable[str] = (),
        after: Iterable[str] = (),
    ) -> None:
        self.question = question
        self.before = tuple(before)
        self.after = tuple(after)

    def fault(self, value: Any) -> str:
        """Run the commands, then check the property."""
        story = self._run_answer(value)
        return story.in_() if isinstance(story, Words) else self.question(story)

    def picture(self, value: Any) -> str:
        """Draw a transaction with its if, then and else branches. For any other command, draw the
        path through the two trees.
        """
        story = self._run_answer(value)
        if isinstance(story, Words):
            return ""
        view: Literal["txn", "trees"] = (
            "txn" if any(isinstance(step.request, TxnRequest) for step in story.steps) else "trees"
        )
        lines = (line.strip() for line in (*self.before, *text_of(value).split("\n"), *self.after))
        run = etcd.run_commands([line for line in lines if line and not WAIT.fullmatch(line)])
        # This is slow to load, and only feedback needs it.
        from k8sedu.stage.browser.embedding import page_part

        film = etcd.views.play(run, view).film
        return page_part(replace(film, start=len(film.frames) - 1))

    def _run_answer(self, value: Any) -> Story | Words:
        text = text_of(value)
        if type(text) is not str:
            return Words(
                f"is {shown(value)}, expected commands as text, one per line",
                f"是 {shown(value)}，应为文本形式的命令，每行一条",
            )
        if not text.strip():
            return Words("is empty, expected a command", "是空的，应为一条命令")
        return _run_script(text, self.before, self.after)


def holds(
    keys: Mapping[str, str | None],
    *,
    before: Iterable[str] = (),
    after: Iterable[str] = (),
    revision: int | None = None,
) -> Judge:
    """Return a judge that checks the store's values after the commands (None if the key must not
    exist), and optionally the store's revision.
    """

    def find_fault(story: Story) -> str:
        for key, expected in keys.items():
            stored = story.value(key)
            actual = None if stored is None else stored.value.decode("utf-8", "replace")
            if actual != expected:
                actual_text = _describe_key(key, actual)
                expected_text = _describe_key(key, expected)
                return choose_translation(
                    f"leaves {actual_text.en}, expected {expected_text.en}",
                    f"最后是 {actual_text.zh}，应为 {expected_text.zh}",
                )
        final_revision = story.server.store.revision
        if revision is not None and final_revision != revision:
            return choose_translation(
                f"ends at revision {final_revision}, expected {revision}",
                f"结束时修订版本为 {final_revision}，应为 {revision}",
            )
        return ""

    return Commands(find_fault, before=before, after=after)


def _describe_key(key: str, value: str | None) -> Words:
    text = f"{key} = {shown(value)}"
    return Words(f"no key {key}", f"没有键 {key}") if value is None else Words(text, text)


def is_one(kind: str, *, before: Iterable[str] = ()) -> Judge:
    """Return a judge that checks whether the answer is a single command of this kind that the store
    accepts.
    """
    skipped = len(tuple(before))

    def find_fault(story: Story) -> str:
        student_steps = story.steps[skipped:]
        first = student_steps[0]
        if len(student_steps) != 1 or not isinstance(first.request, KINDS[kind]):
            return choose_translation(
                f"contains {len(student_steps)} commands, the first {first.line!r}, expected a single {kind}",
                f"是 {len(student_steps)} 条命令，第一条 {first.line!r}，应为单独一条 {kind}",
            )
        if first.refusal:
            return choose_translation(f"is rejected: {first.refusal}", f"被拒绝：{first.refusal}")
        return ""

    return Commands(find_fault, before=tuple(before))


def learns(key: str, value: str, *, before: Iterable[str] = ()) -> Judge:
    """Return a judge that checks whether the last command's response contains the value of a key,
    in any branch.
    """

    def find_fault(story: Story) -> str:
        returned = {
            kv.key.decode(): kv.value.decode("utf-8", "replace")
            for kv in _list_returned_kvs(story.steps[-1].response)
        }
        fault = choose_translation(
            f"does not return {key} = {shown(value)} in its response",
            f"应答里没有 {key} = {shown(value)}",
        )
        return "" if returned.get(key) == value else fault

    return Commands(find_fault, before=before)


def acts_like(command: str, *, before: tuple[str, ...], compares_reads: bool = False) -> Judge:
    """Return a judge that checks whether the answer changes the store as this command does, and
    with `compares_reads`, whether it returns what the command returns.
    """
    reference = _run_script(command, before, ())
    assert isinstance(reference, Story)

    def find_fault(story: Story) -> str:
        # A key that only the answer leaves behind keeps its None, which means "must not exist".
        values: dict[str, str | None] = {kv.key.decode(): None for kv in story.kvs()}
        values |= {kv.key.decode(): kv.value.decode() for kv in reference.kvs()}
        judges = [holds(values, before=before, revision=reference.server.store.revision)]
        reads = _list_returned_kvs(reference.steps[-1].response) if compares_reads else ()
        judges += [learns(kv.key.decode(), kv.value.decode(), before=before) for kv in reads]
        return all_of(*judges).fault(story.steps[-1].line)

    return Commands(find_fault, before=before)


def _list_returned_kvs(response: Any) -> tuple[KeyValue, ...]:
    if isinstance(response, TxnResponse):
        return tuple(kv for inner in response.responses for kv in _list_returned_kvs(inner))
    return response.kvs if isinstance(response, RangeResponse) else ()


class Revision(Judge):
    """Accepts any revision. It checks only the form of an answer."""

    def fault(self, value: Any) -> str:
        """Check that the answer is an integer above 0."""
        fault = choose_translation(
            f"is {shown(value)}, expected a positive whole number",
            f"是 {shown(value)}，应为大于 0 的整数",
        )
        return "" if type(value) is int and value > 0 else fault


def revision() -> Judge:
    """Return a judge that accepts any integer above 0."""
    return Revision()


def numbers_after(lines: Iterable[str]) -> dict[str, list[int]]:
    """Return the numbers in the model's store after commands: key → [create_revision, mod_revision,
    version].

    >>> numbers_after(["put a 1", "put a 2"])
    {'a': [2, 3, 2]}
    """
    return {
        kv.key.decode(): [kv.create_revision, kv.mod_revision, kv.version]
        for kv in carry_out(lines).kvs()
    }


def keys_after(lines: Iterable[str]) -> list[str]:
    """Return the keys in the model's store after commands.

    >>> keys_after(["grant 7 5", "put a 1 lease 7", "put b 1", "wait 6000"])
    ['b']
    """
    return [kv.key.decode() for kv in carry_out(lines).kvs()]


def revisions_after(lines: Iterable[str], key: str) -> list[int]:
    """Return the revisions of a key that the model's store still has after commands."""
    records = carry_out(lines).server.store.changes(1)
    return [position.main for position, record in records if record.kv.key == key.encode()]


def compaction_commands(changes: Sequence[Sequence[Any]], compacted: int) -> list[str]:
    """Return commands that change the key `a` at these revisions, and then compact the store.

    >>> compaction_commands([[2, "x"], [4, None]], 3)
    ['put a x', 'put b 3', 'delete a', 'compact 3']
    """
    command_by_revision = {
        number: "delete a" if value is None else f"put a {value}" for number, value in changes
    }
    last_revision = max([compacted, *command_by_revision])
    # Writes to `b` fill the revisions between them. Revision 1 is the empty store.
    writes = (
        command_by_revision.get(number, f"put b {number}") for number in range(2, last_revision + 1)
    )
    return [*writes, f"compact {compacted}"]


def read_commands(current: int, compacted: int, wanted: int) -> list[str]:
    """Return commands that bring a store to a revision, compact it, and read from it."""
    changes = [(number, number) for number in range(2, current + 1)]
    return [*compaction_commands(changes, compacted), f"get a at {wanted}"]


def read_result(lines: Iterable[str]) -> str:
    """Return how the read in the last line ends: "ok", "compacted" or "future"."""
    refusal = carry_out(lines).steps[-1].refusal
    return next((word for word in ("compacted", "future") if word in refusal), "ok")
