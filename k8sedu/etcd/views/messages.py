"""The sequence diagram of an etcd cluster: Raft's, with etcd's commands and answers."""

import json
from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

from k8sedu.etcd.api import PutRequest, to_bytes
from k8sedu.etcd.commands import words_of
from k8sedu.etcd.etcdserver.entry import read_entry
from k8sedu.etcd.faults import FAULTS_BY_STEP
from k8sedu.etcd.frames import readable
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.key_labels import printable
from k8sedu.etcd.views.requests.history import History
from k8sedu.etcd.views.source import scenario_text
from k8sedu.etcd.watch_options import BYE, PING, PROGRESS
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.raft.views.messages.film import build_film
from k8sedu.raft.views.messages.flights import Flight, list_flights
from k8sedu.raft.views.messages.wording import Content, Wording
from k8sedu.sim.kinds import Kind
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import retitle_film
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

SERIALIZABLE = " serializable"
MAX_QUOTED_KEYS = 2
VALUE_WIDTH = 170


@animation
@takes("only")
def message_film(
    trace: Trace,
    *,
    only: Names | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    title: str | Words | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the sequence diagram of a cluster's run.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate("c1: put a 1", duration="3s")
    >>> "OK, revision 2" in message_film(run).frames[-1].scene.title.en
    True

    Raises:
        LifelineError: `only` has an unknown name.
    """
    wording = EtcdWording(trace, list_flights(trace))
    film = replace(build_film(wording, only, start_ms, end_ms), language=language, theme=theme)
    return retitle_film(film, title) if title else film


class EtcdWording(Wording):
    """The words for the messages of one run of a cluster."""

    @property
    def faults(self) -> Mapping[str, Kind]:
        """Kind of step → the fault that it records."""
        return FAULTS_BY_STEP

    @property
    def source(self) -> str:
        """The scenario of the run."""
        return scenario_text(self.trace)

    @cached_property
    def _stale_replies(self) -> set[int]:
        """The numbers of the messages that answer a stale read."""
        exchanges = History(self.trace, self.flights).exchanges
        return {exchange.answer["message"] for exchange in exchanges if exchange.is_stale}

    def is_ping(self, flight: Flight) -> bool:
        """Return whether a message only checks that the connection of a watch is alive."""
        if flight.kind == "client_request":
            return _read_command(flight) in (PING, PROGRESS)
        return flight.kind == "client_reply" and _read_answer(flight).get("watch") == -1

    def word_command(self, data: str) -> str:
        """Return the command in a log entry."""
        request = read_entry(data).request if data.startswith('{"id":') else None
        if isinstance(request, PutRequest):
            return words_of(
                "put", *(readable(to_bytes(text)) for text in (request.key, request.value))
            )
        return super().word_command(data)

    def word_request(self, flight: Flight) -> Content:
        """Return a client's command. A transaction has a clause for each branch."""
        command = printable(_read_command(flight))
        clauses: list[str | Words] = [command]
        reason = Words("The client waits for a reply.", "客户端等待回复。")
        if command.startswith("txn if ") and " then " in command:
            condition, _, branches = command.removeprefix("txn ").partition(" then ")
            clauses = [condition, f"then {branches}"]
        elif command.startswith("watch "):
            clauses = [command.rpartition(" as ")[0]]
        elif command == BYE:
            clauses = [Words("close the watches", "关闭监视")]
            reason = Words("The client expects no reply.", "客户端不需要回复。")
        elif command.endswith(SERIALIZABLE):
            clauses = [command.removesuffix(SERIALIZABLE), "serializable"]
            reason = Words(
                "A member answers a serializable read from its own store.",
                "成员直接用自己的存储回答 serializable 读取。",
            )
        if self.is_retry(flight):
            clauses.append(Words("retry", "重试"))
            reason = Words(
                "etcd does not recognize a retry, so a write can take effect twice.",
                "etcd 不识别重试，所以一次写入可能生效两次。",
            )
        return Content(tuple(clauses), "ink", reason)

    def word_reply(self, flight: Flight) -> Content:
        """Return a member's answer, or the events of a watch."""
        answer = _read_answer(flight)
        values = {"n": flight.sender, "c": flight.receiver, "r": answer.get("revision")}
        if error := find_error(Frozen(answer)):
            reason = say("{n} answers with an error.", "{n} 返回了错误。", **values)
            return Content((error,), "vermillion", reason)
        if "closed" in answer:  # the last message of a watch has only a cause, and no revision
            reason = say("{n} closes the watch of {c}.", "{n} 关闭了 {c} 的监视。", **values)
            cause = answer["closed"].removeprefix("etcdserver: ")
            return Content((Words("watch closed", "监视已关闭"), cause), "vermillion", reason)
        clauses = _word_result(answer)
        step = flight.end_step
        is_local = step is not None and step.detail.get("command", "").endswith(SERIALIZABLE)
        if is_local and flight.number in self._stale_replies:
            reason = say(
                "{n} answers from its own store, which is still at revision {r}.",
                "{n} 直接用自己的存储回答，而它还停留在修订版本 {r}。",
                **values,
            )
            result = fit(clauses[0], VALUE_WIDTH)
            headline = say(
                "{c}’s read is stale: {v}", "{c} 读到过时的结果：{v}", v=result, **values
            )
            return Content((*clauses, Words("stale", "过时")), "orange", reason, headline)
        reason = say("{n} answers at revision {r}.", "{n} 在修订版本 {r} 上作答。", **values)
        return Content(clauses, "ink", reason)


def _read_command(request: Flight) -> str:
    return request.message.context.partition(" ")[2]


def _read_answer(reply: Flight) -> dict[str, Any]:
    """The JSON follows the serial of the request, or the position in the stream of a watch."""
    context = reply.message.context
    answer: dict[str, Any] = json.loads(context[context.index("{") :])
    return answer


def _word_result(answer: Mapping[str, Any]) -> tuple[str | Words, ...]:
    revision = say("revision {r}", "修订版本 {r}", r=answer["revision"])
    if "watch" in answer:
        return _word_watch_response(answer, revision)
    if "succeeded" in answer:
        outcome = (
            Words("txn succeeded", "事务成功")
            if answer["succeeded"]
            else Words("comparison failed", "比较不成立")
        )
        return (outcome, _word_keys(answer["kvs"])) if answer["kvs"] else (outcome, revision)
    if "kvs" in answer:
        return (_word_keys(answer["kvs"]),)
    if "ttl_s" in answer:
        return (f"TTL {answer['ttl_s']} s",)
    return (say("OK, {r}", "OK，{r}", r=revision),)


def _word_keys(rows: list[list[Any]]) -> Words:
    if not rows:
        return Words("not found", "未找到")
    if len(rows) > MAX_QUOTED_KEYS:
        return Words(plural(len(rows), "key"), f"{len(rows)} 个键")
    return join_with_commas(printable(f"{key} = {value}") for key, value, *_ in rows)


def _word_watch_response(answer: Mapping[str, Any], revision: Words) -> tuple[str | Words, ...]:
    if answer.get("canceled"):
        return (Words("watch canceled", "监视已取消"),)
    events = answer.get("events", ())
    if len(events) == 1:
        kind, key, value, _ = events[0]
        return as_bilingual(printable(f"{kind} {key} {value}".rstrip())), revision
    if events:
        return Words(plural(len(events), "event"), f"{len(events)} 个事件"), revision
    state = (
        Words("watch created", "监视已建立")
        if answer.get("created")
        else Words("no news", "没有变化")
    )
    return state, revision
