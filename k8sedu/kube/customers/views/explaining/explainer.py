"""Add the customers to what `run.explain` says about a Service or a Pod."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, zip_longest

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import list_reports
from k8sedu.kube.customers.views.explaining.episodes import (
    Episode,
    Narrator,
    Story,
    list_episodes,
    list_stranded,
)
from k8sedu.kube.customers.views.explaining.load import explain_balancer
from k8sedu.kube.customers.views.explaining.past import CustomerPast
from k8sedu.kube.customers.views.measures import state_latency
from k8sedu.kube.customers.views.services import name_service
from k8sedu.kube.customers.views.visits import Visits
from k8sedu.kube.customers.views.words import count_customers, write_losses
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.stage.explanation import MAX_CAUSES, Answer, Entry, Question
from k8sedu.trace import LineRecord

MAX_STORIES = 3
MAX_DIAGNOSES = 20
"""How many of the largest episodes compete for these places."""
CLIENT = re.compile(r"client[-/]|outside$")
"""The actor of a step of a built-in client."""
SEMICOLON = Words("; ", "；")


class CustomerExplainer:
    """Explains a run without frames, of which only the customers can be explained."""

    def __init__(self, question: Question) -> None:
        self.question = question

    def list_names(self) -> Iterable[str]:
        """Return the Services that have customers."""
        reports = list_reports(self.question.run)
        return dict.fromkeys(name_service(report.service) for report in reports)

    def explain(self, name: str) -> Answer | None:
        """Return the answer for NAME, NAMESPACE/NAME or either of them after `service/`."""
        kind, _, rest = name.replace(" ", "/").partition("/")
        name = name_service(rest if kind.lower() in ("service", "services", "svc") else name)
        if name not in self.list_names():
            return None
        key = name if "/" in name else f"default/{name}"
        past = CustomerPast(self.question, list_reports(self.question.run, key))
        facts, causes, _ = _explain_service(past)
        return Answer(say("Service {name}: {x}", "Service {name}：{x}", name=name, x=facts), causes)


def add_customers(answer: Answer, question: Question, service: str) -> Answer:
    """Return the answer about the Service with this key, completed by its customers so far.

    If the reports explain the customers' trouble, the answer's other causes become its history,
    except for the later lines of the script.
    """
    reports = list_reports(question.run, service)
    if not reports or not (past := CustomerPast(question, reports)).visits.size:
        return answer
    facts, causes, is_complete = _explain_service(past)
    lines = {entry.line for entry in causes}
    others: list[Entry] = []
    history = list(answer.history)
    for entry in answer.causes:
        if _concerns_clients(entry, question):
            history.append(entry)
            continue
        line = entry.line or (None if entry.step is None else question.script.find_line(entry.step))
        is_repeat = line is not None and line in lines
        is_cause = not is_complete or (line is not None and _may_matter(line, past))
        (others if is_cause and not is_repeat else history).append(entry)
    state = join_with_commas((answer.state, facts), SEMICOLON)
    causes = [*causes, *others][:MAX_CAUSES]
    history = [
        _attribute_to_clients(entry) if _concerns_clients(entry, question) else entry
        for entry in _drop_repeats(history)
    ]
    return answer._replace(state=state, causes=causes, history=history)


def _concerns_clients(entry: Entry, question: Question) -> bool:
    """Return whether an entry is about a request or a connection of a built-in client."""
    return entry.step is not None and bool(CLIENT.match(question.run[entry.step].actor))


def _attribute_to_clients(entry: Entry) -> Entry:
    """Return an entry that says that it is not about the customers."""
    templates = "For the built-in clients: {x}", "内置客户端方面：{x}"
    return entry._replace(text=say(*templates, x=entry.text))


def _may_matter(line: LineRecord, past: CustomerPast) -> bool:
    """Return whether a line has changed the system between the first customer and the last loss."""
    visits = past.visits
    end_us = max(visits.end_us[visits.is_lost], default=past.question.time_us)
    return line.kind != CUSTOMERS.name and bool(visits.arrival_us[0] < line.time_us <= end_us)


def add_pod_customers(answer: Answer, question: Question, pod_key: str) -> Answer:
    """Return the answer about a Pod, with the customers whose last attempt went there."""
    namespace, _, pod = pod_key.partition("/")
    keys = dict.fromkeys(report.service for report in list_reports(question.run))
    facts = [answer.state]
    for key in (key for key in keys if key.startswith(f"{namespace}/")):
        visits = CustomerPast(question, list_reports(question.run, key)).visits
        if (own := visits.select(visits.pod == pod)).size:
            facts.append(_count_outcomes(own))
    return answer._replace(state=join_with_commas(facts, SEMICOLON))


def _explain_service(past: CustomerPast) -> tuple[Words, list[Entry], bool]:
    """Return the numbers about the customers, their causes, and whether these explain it all."""
    facts = filter(None, (_count_outcomes(past.visits), state_latency(past.visits)))
    state = join_with_commas(facts, SEMICOLON)
    episodes = list_episodes(past)
    stranded = list_stranded(past)
    narrator = Narrator(past, [*episodes, *stranded])
    stories = _choose_stories(list(map(narrator.narrate, episodes[:MAX_DIAGNOSES])))
    other_losses = list(_count_other_losses(episodes, stories))
    known_causes = {story.episode.cause for story in stories}
    stranded = [episode for episode in stranded if episode.cause not in known_causes]
    stories += map(narrator.narrate, stranded[:1])
    counts = [story.losses for story in stories] + other_losses
    reasons = _list_reasons(stories)
    if not episodes:
        reasons += [*narrator.diagnostician.explain_waits(), *_count_rescues(past)]
    reasons += explain_balancer(past.question.run)
    is_complete = all(story.reasons or story.departures for story in stories)
    causes = [*reasons[: MAX_CAUSES - len(counts)], *counts]
    return state, causes, is_complete and bool(causes)


def _count_outcomes(visits: Visits) -> Words:
    facts = [write_losses(int(visits.is_lost.sum()), visits.size)]
    if waiting := int(visits.is_waiting.sum()):
        facts.append(say("{n:,} still waiting", "{n:,} 位仍在等待", n=waiting))
    return join_with_commas(facts)


def _count_rescues(past: CustomerPast) -> Iterator[Entry]:
    """Yield how many customers have needed a retry."""
    saved = past.visits.select(past.visits.is_answered & (past.visits.attempts > 1))
    if saved.size:
        templates = "Retries get an answer for {customers}.", "{customers}靠重试得到了响应。"
        yield Entry(int(saved.end_us.max()), say(*templates, customers=count_customers(saved.size)))


def _count_other_losses(episodes: Sequence[Episode], stories: Sequence[Story]) -> Iterator[Entry]:
    """Yield the sum of the episodes without a story, so that the numbers add up."""
    others = [one for one in episodes if not any(one is story.episode for story in stories)]
    if not others:
        return
    causes: Counter[str] = Counter()
    for episode in others:
        causes[episode.cause] += episode.visits.size
    text = say(
        "By now, {episodes} cost {customers}. By cause: {causes}.",
        "到这时为止，另外 {count} 段时间里还流失了 {customers}。按原因统计：{causes}。",
        episodes=plural(len(others), "other episode has", "other episodes have"),
        count=len(others),
        customers=count_customers(causes.total()),
        causes=join_with_commas(f"{cause} ({count:,})" for cause, count in causes.most_common()),
    )
    yield Entry(max(episode.end_us for episode in others), text)


def _list_reasons(stories: Sequence[Story]) -> list[Entry]:
    """Return the reasons, the most important first."""
    lists = [
        [*story.reasons[:1], *story.departures[-1:], *story.reasons[1:], *story.departures[:-1]]
        for story in stories
    ]
    # The stories take turns, so that each keeps its first reason if the list is cut.
    reasons = filter(None, chain(*zip_longest(*lists)))
    return list(dict.fromkeys([*reasons, *chain(*(story.details for story in stories))]))


def _choose_stories(stories: Sequence[Story]) -> list[Story]:
    """Return the largest episode of each kind, as far as there is room."""
    by_kind: dict[str, Story] = {}
    for story in stories:
        by_kind.setdefault(story.kind, story)
    is_short = len(stories) <= MAX_STORIES + 1
    return list(stories) if is_short else list(by_kind.values())[:MAX_STORIES]


def _drop_repeats(entries: Iterable[Entry]) -> list[Entry]:
    """Keep one entry for each step."""
    return list({entry.step or entry.text: entry for entry in entries}.values())
