"""A situation from an exam sheet: named servers with their logs, and the answers to the usual
questions about them.

A situation is a value. `raft.views.situation_figure` draws it, and `raft.simulate(situation=…)` and
`raft.lab(situation=…)` start from it.

Reading order: `sheet` (the text), `given` (can it exist?), `outlook` (the answers).
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import groupby

from k8sedu.language import Words, join_with_and, say
from k8sedu.limits import SITUATION_ENTRIES, SITUATION_SERVERS, check_numbers
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.situations import outlook, sheet
from k8sedu.raft.situations.given import GivenServer, check_and_fill_terms
from k8sedu.raft.situations.outlook import STATUS_WORDS, Ballot, Fate
from k8sedu.raft.situations.sheet import SheetError
from k8sedu.sim.grammar import RESERVED

type Logs = str | Mapping[str, str | Sequence[int]]
"""The text of a sheet, or each server's name with its line or the terms of its entries."""


class Situation:
    """Servers with given logs, checked and ready to draw, to run and to ask about.

    >>> exam = Situation('''
    ...     S1: 1 1 3
    ...     S2: 1 1 3
    ...     S3: 1 1 2 2 2
    ... ''')
    >>> exam.electable
    ('S1', 'S2')
    >>> exam.fate(index=3, term=2).status
    'doomed'
    """

    def __init__(
        self,
        logs: Logs,
        *,
        term: int | None = None,
        commit_index: int | None = None,
        leader: str | None = None,
        crashed: str | Iterable[str] = (),
        rules: Rules = ALL_RULES,
    ) -> None:
        """Read and check a situation. The keywords say the same as lines of the text.

        Args:
            logs: a line per server, such as `S1: 1 1 2, term 3, commit 2, leader`, or a dictionary.
            term: the current term of all servers that have none of their own.
            commit_index: the leader's commit index; without a leader, that of all who can know it.
            leader: the name of the leader.
            crashed: the names of the servers that are down.
            rules: the rules under which the logs came about.

        Raises:
            SheetError: the text cannot be read.
            ImpossibleLogsError: no run of Raft leads to this state; the message says why.
        """
        parsed_servers, self.faults = _read_sheet(logs)
        by_name = {server.name: server for server in parsed_servers}
        for name in [crashed] if isinstance(crashed, str) else crashed:
            by_name[name] = sheet.look_up_server(name, by_name)._replace(is_down=True)
        if leader is not None:
            by_name[leader] = sheet.look_up_server(leader, by_name)._replace(is_leader=True)
        _check_sizes(parsed_servers, term=term, commit_index=commit_index)
        self.typed = sheet.apply_group_facts(
            tuple(by_name.values()), term=term, commit_index=commit_index
        )
        """The servers with only the facts that were given."""
        self.servers = _share_commands(check_and_fill_terms(self.typed, rules=rules))
        """The servers with their terms, and with the commands that other logs reveal."""

    @property
    def electable(self) -> tuple[str, ...]:
        """The servers that can win the next election with the votes of the running servers."""
        return tuple(name for name, ballot in self.ballots.items() if ballot.can_win)

    @cached_property
    def ballots(self) -> dict[str, Ballot]:
        """For each server, who would vote for it and why."""
        return {
            server.name: outlook.predict_ballot(server, self.servers) for server in self.servers
        }

    @cached_property
    def fates(self) -> tuple[Fate, ...]:
        """For each entry, whether it is committed, certain to survive, or may be overwritten."""
        return outlook.predict_fates(self.servers)

    def fate(self, *, index: int, term: int) -> Fate:
        """Return the fate of one entry.

        Raises:
            SheetError: no server has this entry.
        """
        for fate in self.fates:
            if (fate.index, fate.term) == (index, term):
                return fate
        raise SheetError(f"no server has an entry of term {term} at index {index}.")

    def answers(self, language: str | None = None) -> str:
        """Return the answers with their reasons as text, in English ("en") or Chinese ("zh")."""
        parts = (self._describe_assumptions(), self._describe_elections(), self._describe_entries())
        return "\n".join(line.in_(language) for part in parts for line in part)

    def lines(self) -> tuple[tuple[str, str], ...]:
        """Return each server's name in a run, and its state as text, which is how runs store it."""
        return tuple(
            (name_in_run(server.name), sheet.format_server(server)) for server in self.typed
        )

    def __str__(self) -> str:
        servers = (f"{server.name}: {sheet.format_server(server)}" for server in self.typed)
        return "\n".join((*servers, *self.faults))

    def __repr__(self) -> str:
        return f"Situation({'; '.join(str(self).splitlines())!r})"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Situation) and str(self) == str(other)

    def __hash__(self) -> int:
        return str(self).__hash__()

    def _describe_assumptions(self) -> Iterator[Words]:
        pairs = zip(self.typed, self.servers, strict=True)
        without_term = [server for original, server in pairs if original.term is None]
        if not without_term:
            return
        term = max(server.current_term for server in without_term)
        yield say(
            "Where no current term is given, it is taken to be {t}, the lowest that fits.",
            "未给出当前任期的服务器，按可能的最小任期 {t} 计算。",
            t=term,
        )
        has_leader = any(server.is_leader for server in self.servers)
        if not has_leader and term > max(server.current_term for server in self.typed):
            yield say(
                "These logs need a leader in term {t} that copied old entries and left none of its"
                " own; otherwise an earlier leader would have lacked votes.",
                "这些日志要求任期 {t} 有过一个只复制旧条目、没有留下自己条目的领导者；否则更早的某个"
                "领导者得不到足够的选票。",
                t=term,
            )
        yield BLANK

    def _describe_elections(self) -> Iterator[Words]:
        yield say(
            "Who can win the next election? {n} (a majority is {k} of {s}).",
            "谁能赢得下一次选举？{n}（多数派为 {s} 台中的 {k} 台）。",
            n=join_with_and(self.electable)
            if self.electable
            else Words("Nobody", "没有服务器能当选"),
            k=majority(len(self.servers)),
            s=len(self.servers),
        )
        for name, ballot in self.ballots.items():
            verdict = Words("yes", "能") if ballot.can_win else Words("no", "不能")
            yield say("  {n}: {v}. {r}", "  {n}：{v}。{r}", n=name, v=verdict, r=ballot.reason)

    def _describe_entries(self) -> Iterator[Words]:
        for question, statuses in QUESTIONS:
            yield from (BLANK, question)
            fates = [fate for fate in self.fates if fate.status in statuses]
            for _, group in groupby(fates, key=_grouping_key):
                yield _describe_fates(list(group))
            if not fates:
                yield Words("  No entry.", "  没有这样的条目。")


BLANK = Words("", "")
QUESTIONS = (
    (
        Words("What is committed, or certain to survive?", "哪些条目已提交，或者必定保留？"),
        ("committed", "safe"),
    ),
    (Words("What may be overwritten?", "哪些条目可能被覆盖？"), ("open", "doomed")),
)


def _grouping_key(fate: Fate) -> tuple[Words, int]:
    """Return the key by which adjacent entries share one line of the answers."""
    # Committed and safe entries form one log, so their line can span terms. The others may compete
    # for an index, so each term gets its own line.
    term = fate.term if fate.status in ("open", "doomed") else 0
    return fate.reason, term


def _describe_fates(fates: Sequence[Fate]) -> Words:
    first = fates[0]
    last = fates[-1]
    entries = (
        Words("Entry {a}", "条目 {a}")
        if first is last
        else Words("Entries {a}–{b}", "条目 {a}–{b}")
    )
    terms = Words("term {s}", "任期 {s}")
    if first.term != last.term:
        terms = Words("terms {s} to {t}", "任期 {s} 至 {t}")
    return say(
        "  {which} ({terms}): {status}. {reason}",
        "  {which}（{terms}）：{status}。{reason}",
        which=say(*entries, a=first.index, b=last.index),
        terms=say(*terms, s=first.term, t=last.term),
        status=STATUS_WORDS[first.status],
        reason=first.reason,
    )


def name_in_run(name: str) -> str:
    """Return a name that is valid in a line of a scenario: one word that begins with a letter.

    >>> [name_in_run(name) for name in ("S1", "甲", "Server 2", "3")]
    ['S1', '甲', 'S2', 'S3']
    """
    name = re.sub(r"^(\w)\w* ", r"\1", name)
    return f"S{name}" if name[0].isdigit() or name in RESERVED else name


def _read_sheet(logs: object) -> sheet.Sheet:
    if isinstance(logs, str):
        return sheet.read(logs)
    if not isinstance(logs, Mapping) or not logs:
        raise SheetError(
            f"got {str(logs)[:60]!r}, expected a text such as 'S1: 1 1 2; S2: 1', or a dictionary"
            " from names to logs."
        )
    servers = []
    for name, log in logs.items():
        check_numbers(log=log)
        try:
            servers.append(sheet.read_server(str(name), str(log)))
        except SheetError as error:
            raise SheetError(f"the log of {name}: {error}") from None
    return sheet.Sheet(tuple(servers), ())


def _check_sizes(servers: Sequence[GivenServer], **numbers: int | None) -> None:
    SITUATION_SERVERS.check("the number of servers", len(servers))
    check_numbers(**numbers)
    for name, number in numbers.items():
        if number is not None and (type(number) is not int or number < 0):
            raise SheetError(f"{name} is {number!r}, expected a whole number of 0 or more.")
    owner: dict[str, str] = {}
    for server in servers:
        SITUATION_ENTRIES.check(f"the length of {server.name}'s log", len(server.log))
        short = name_in_run(server.name)
        if owner.setdefault(short, server.name) != server.name:
            raise SheetError(
                f"{owner[short]} and {server.name} would both be called {short} in a run; rename one."
            )


def _share_commands(servers: Sequence[GivenServer]) -> tuple[GivenServer, ...]:
    """Copy each command to the other servers that have the same entry."""
    commands = {
        (index, term): server.command(index)
        for server in servers
        for index, term in enumerate(server.log, start=1)
        if server.command(index)
    }
    return tuple(
        server._replace(
            commands=tuple(
                commands.get(index_and_term, "") for index_and_term in enumerate(server.log, 1)
            )
        )
        for server in servers
    )
