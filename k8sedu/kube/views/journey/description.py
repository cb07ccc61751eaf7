"""One step of a journey in words: its stations, the records in etcd, and the two cards.

Step n shows station n at work. The step after the last passed station shows the verdict. A string
such as "stations" or "writes" names the part of the picture that a row or a fact describes.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.views.journey.cards import Card, Row
from k8sedu.kube.views.journey.machines import describe_machines
from k8sedu.kube.views.journey.scene import Moment, name_station, summarize_write
from k8sedu.kube.views.journey.stations import Route, Station
from k8sedu.language import Words, join_with_commas, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow

MAX_CARD_ROWS = 12
API = StateRow(
    Words("API server", "API 服务器"),
    (Fact(Words("connects the components to etcd", "连接各组件与 etcd")),),
    "api",
)


def describe_moment(
    route: Route, moment: Moment, service: Version | None, small_print: Sequence[Words]
) -> Iterator[StateRow]:
    """Yield the rows of one step. `service` is the Service's own write."""
    passed = route.stations[: min(moment.number + 1, route.passed)]
    is_verdict = moment.number == route.passed
    upcoming = []
    for number, station in enumerate(route.stations):
        if number < len(passed):
            facts = _describe_work(route, number, is_now=number == moment.number)
        elif is_verdict and route.obstacle and route.obstacle.station == station.name:
            forms = "the journey stops here ({why})", "旅程停在这里（{why}）"
            stop = Fact(say(*forms, why=route.obstacle.mark), "verdict")
            watch = _describe_watch(route, number) if number == route.passed else ()
            facts = [*watch, stop]
        else:
            upcoming.append(Fact(_label_station(station)))
            continue
        yield StateRow(_label_station(station), tuple(facts), "stations")
    if upcoming:
        yield StateRow(Words("Not reached", "尚未到达"), tuple(upcoming), "upcoming")
    yield describe_machines(moment.machines)
    yield API
    yield _describe_records(passed, service if route.passed else None)
    for part, card in moment.cards:
        yield _describe_card(card, part)
    if is_verdict:
        yield from (StateRow(sentence, parts="verdict") for sentence in small_print)


def _label_station(station: Station) -> Words:
    name, role = name_station(station)
    return join_with_commas([name, role], Words(" ", " ")) if role.en else name


def _describe_work(route: Route, number: int, *, is_now: bool) -> list[Fact]:
    state = Words("acts in this step", "是这一步的行动者") if is_now else Words("done", "已完成")
    facts = [Fact(state), *_describe_watch(route, number)]
    if write := route.stations[number].write:
        forms = "wrote revision {n} through the API server", "通过 API 服务器写入了修订版本 {n}"
        facts.append(Fact(say(*forms, n=write.revision), "writes"))
    return facts


def _describe_watch(route: Route, number: int) -> Iterator[Fact]:
    # Station 0 is kubectl, which watches nothing. The others usually see the previous one's write.
    if number and (write := route.stations[number].trigger or route.stations[number - 1].write):
        forms = "learned of revision {n} from a watch", "通过监视得知了修订版本 {n}"
        yield Fact(say(*forms, n=write.revision), "watches")


def _describe_records(passed: Sequence[Station], service: Version | None) -> StateRow:
    records = [summarize_write(station) for station in passed if station.write]
    if service:
        records.append((str(service.revision), "Service", service.object.name))
    forms = "{kind} at revision {n} ({news})", "修订版本 {n} 是 {kind}（{news}）"
    facts = [Fact(say(*forms, n=number, kind=kind, news=news)) for number, kind, news in records]
    return StateRow("etcd", tuple(facts or [Fact(Words("no records", "没有记录"))]), "etcd")


def _describe_card(card: Card, part: str) -> StateRow:
    rows = [row for index, row in enumerate(card.rows) if index < MAX_CARD_ROWS or row.is_marked]
    facts = [_describe_row(row, is_quoted=part == "verdict") for row in rows]
    if omitted := len(card.rows) - len(rows):
        facts.append(Fact(say("and {k} more", "另有 {k} 项", k=omitted)))
    return StateRow(card.title, tuple(facts), part)


def _describe_row(row: Row, *, is_quoted: bool) -> Fact:
    if is_quoted and row.lead:
        text = say("line {n} “{text}”", "第 {n} 行“{text}”", n=row.lead, text=row.text)
    else:
        text = join_with_commas(filter(None, (row.lead, row.text)), Words(" ", " "))
    if row.note:
        text = say("{text} ({note})", "{text}（{note}）", text=text, note=row.note)
    return Fact(text)
