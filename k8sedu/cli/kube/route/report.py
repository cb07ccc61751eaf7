"""Format the result of a request as text or as JSON data.

`request.wish` has the command's options, and `request.asked` the resolved client and target. There
is one `Outcome` per request sent. It has one branch, none if no rule was reached, or several if a
dump's rules test something unknown; `branch.needs` then lists the assumed conditions. A `Walk` is
the packet's path through the rules. `seen.outcome` says what became of the packet, and
`seen.client` what the client observes.
"""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from k8sedu.cli.kube.route.request import Request
from k8sedu.kube.proxy.addressing import NoSuchNameError
from k8sedu.kube.proxy.client_result import SIGHTS, Seen
from k8sedu.kube.proxy.client_result_from_dump import Branch, Outcome
from k8sedu.kube.proxy.iptables.unknown_matches import UnknownCondition
from k8sedu.kube.proxy.packet import Packet, Step, Walk, socket_of, socket_text
from k8sedu.language import Words, plural


def as_text(request: Request, outcomes: list[Outcome], language: str) -> Iterator[str]:
    """Yield the client and target, every step there and back, and finally the outcome with its
    reason.
    """
    client = request.asked.client
    target = request.asked.target
    sender = f", as its own node {client.sender}," if client.sender else ","
    yield (
        f"{client.name} ({client.ip}{sender} on {client.node}) sends a request to"
        f" {request.wish.target}"
    )
    if target.alias:
        yield f"{target.alias} is an alias for {target.name}"
    if target.name != target.ip and target.ip:
        yield f"{target.name} is {target.ip}"
    yield ""
    first = outcomes[0]
    for branch in first.branches:
        if branch.needs:
            yield f"{_format_conditions(branch, language)}:"
        yield from _format_walk(request, branch.walk)
        if len(first.branches) > 1:
            yield f"  → {branch.seen.outcome}: {_localize(branch.seen.reason, language)}"
        yield ""
    if first.seen.client != "answered":
        label = _localize(Words("The client sees: ", "客户端看到："), language)
        yield label + _localize(SIGHTS[first.seen.client], language)
    has_arrived = first.seen.outcome in {"delivered", "unserved"}
    is_unanswered = has_arrived and first.seen.client == "timed out"
    ending = f"{first.seen.outcome} without a response" if is_unanswered else first.seen.outcome
    reason = _localize(first.seen.reason, language)
    yield f"{ending}: {reason}{_describe_pod_at(request, _find_endpoint(first))}"
    yield from _format_counts(request, outcomes)


def _localize(words: Words, language: str) -> str:
    return words.zh if language == "zh" else words.en


def _format_conditions(branch: Branch, language: str) -> str:
    """Return the conditions for a path as an if-clause."""
    conditions = [
        _localize(condition.yes if holds else condition.no, language)
        for condition, holds in branch.needs
    ]
    if language == "zh":
        return "如果 " + "，且 ".join(conditions)
    return "If " + " and ".join(conditions)


def _format_walk(request: Request, walk: Walk) -> Iterator[str]:
    explain = request.wish.explain
    yield (
        f"Request, in {request.wish.mode} mode: {walk.packet}"
        f"   ({plural(walk.rules_asked, 'rule or lookup', 'rules and lookups')} checked)"
    )
    for step in walk.steps:
        yield from _format_step(step, explain=explain)
    if walk.arrived is not None:
        yield f"  arrives as {walk.arrived}"
    if walk.back:
        yield "Response:"
        for step in walk.back:
            if step.is_match or explain:
                yield from _format_step(step, explain=explain)


def _format_step(step: Step, *, explain: bool) -> Iterator[str]:
    position = f"{step.chain} {step.number or ''}".strip()
    sign = " " if step.is_match else "×"
    result = step.verdict if step.is_match else step.why
    remark = f" ({step.why})" if step.why and step.is_match else ""
    yield f"{sign} {step.hook or '-':<12}{step.table:<14}{position:<33} {result}{remark}".rstrip()
    if explain and step.rule:
        yield f"      {step.rule}"


def _find_endpoint(outcome: Outcome) -> str:
    return outcome.branches[0].walk.endpoint if len(outcome.branches) == 1 else ""


def _describe_pod_at(request: Request, endpoint: str) -> str:
    pod = request.asked.cluster.pod_at(socket_of(endpoint)[0]) if endpoint else None
    return f" [pod {pod.key} on {pod.spec.node_name}]" if pod is not None else ""


def _count_by_responder(outcomes: list[Outcome]) -> Counter[str]:
    """Count the requests by answering endpoint or, without an answer, by outcome."""
    return Counter(_find_responder(outcome) or outcome.seen.outcome for outcome in outcomes)


def _find_responder(outcome: Outcome) -> str:
    """Return the address that answered, or an empty string. It is the endpoint that the rules
    chose, or the target itself if no rule applied.
    """
    if len(outcome.branches) != 1 or outcome.seen.client != "answered":
        return ""
    arrived = outcome.branches[0].walk.arrived
    return socket_text(arrived.destination, arrived.destination_port) if arrived is not None else ""


def _format_counts(request: Request, outcomes: list[Outcome]) -> Iterator[str]:
    if request.wish.count == 1 or len(outcomes) == 1:
        return
    responders = set(map(_find_responder, outcomes))
    yield ""
    yield f"{len(outcomes)} requests:"
    for name, count in sorted(_count_by_responder(outcomes).items()):
        pod = _describe_pod_at(request, name) if name in responders else ""
        yield f"  {count:>6}  {count / len(outcomes):6.1%}  {name}{pod}"


# -- data ------------------------------------------------------------------------------------------


def as_data(request: Request, outcomes: list[Outcome]) -> dict[str, Any]:
    """Return the first request in full and the counts of all requests."""
    resolved = request.asked
    first = outcomes[0]
    # The empty values stay unless there is exactly one branch, so that the keys are always there.
    data = {
        "mode": request.wish.mode,
        "node": resolved.client.node,
        "client": resolved.client._asdict(),
        "target": resolved.target._asdict(),
        **_result_as_data(first.seen),
        "service_port": "",
        "endpoint": "",
        "pod": "",
        "rules_asked": 0,
        "packet": None,
        "arrived": None,
        "answer": None,
        "steps": [],
        "back": [],
    }
    if len(first.branches) == 1:
        data |= _branch_as_data(request, first.branches[0])
    else:
        data["ways"] = [
            {
                "if": [_condition_as_data(*question) for question in branch.needs],
                **_branch_as_data(request, branch),
            }
            for branch in first.branches
        ]
    return {**data, "counts": dict(sorted(_count_by_responder(outcomes).items()))}


def unresolved_name_as_data(error: NoSuchNameError) -> dict[str, Any]:
    """Return the data of a request whose name could not be resolved."""
    return _result_as_data(Seen("no such name", "unresolved", Words(str(error), str(error))))


def _result_as_data(result: Seen) -> dict[str, Any]:
    return {
        "outcome": result.outcome,
        "client_sees": result.client,
        "reason": result.reason._asdict(),
    }


def _condition_as_data(condition: UnknownCondition, holds: bool) -> dict[str, Any]:
    return (condition.yes if holds else condition.no)._asdict()


def _branch_as_data(request: Request, branch: Branch) -> dict[str, Any]:
    walk = branch.walk
    pod = request.asked.cluster.pod_at(socket_of(walk.endpoint)[0]) if walk.endpoint else None
    is_answered = branch.seen.client == "answered"
    packets = {
        "packet": _packet_as_data(walk.packet),
        "arrived": _packet_as_data(walk.arrived),
        "answer": _packet_as_data(walk.answer) if is_answered else None,
    }
    steps = [_step_as_data(step) for step in walk.steps]
    response_steps = [_step_as_data(step) for step in walk.back]
    return {
        **_result_as_data(branch.seen),
        "service_port": walk.service_port,
        "endpoint": walk.endpoint,
        "pod": pod.key if pod is not None else "",
        "rules_asked": walk.rules_asked,
        **packets,
        "steps": steps,
        "back": response_steps,
    }


def _packet_as_data(packet: Packet | None) -> dict[str, Any] | None:
    return packet._asdict() if packet is not None else None


def _step_as_data(step: Step) -> dict[str, Any]:
    return {**step._asdict(), "packet": _packet_as_data(step.packet)}
