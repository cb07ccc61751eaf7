"""Shortens rules to fit on a slide, such as `-A KUBE-SVC-… -m statistic --mode random --probability
0.5 -j KUBE-SEP-…`.

A row of a picture has room only for the conditions that distinguish the rule, and for its target.
The card of the row and `walk_table` show the full text. Technical words stay as the tools print
them; only the words between them are translated.

This module parses the rules of iptables, ipvsadm and nft as text, because their format has a
grammar and a dump of a real node contains nothing else. `rule_texts` has the texts that the model
itself writes.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping

from k8sedu.kube.proxy.packet import (
    Step,
    Verdict,
)
from k8sedu.kube.proxy.rule_texts import ANSWER, KNOWN_CONNECTION, LISTENS, NEXT_ENDPOINT
from k8sedu.language import Words, separated
from k8sedu.text.shell_words import split_leniently
from k8sedu.text.templates import in_words

SILENT = frozenset(("-m", "--mode", "-p", "--comment", "-A"))
"""Options that are left out of the short text, because the picture shows their value elsewhere or
does not need it.
"""
NOTHING = frozenset(("tcp", "udp", "sctp"))
TARGETS = {
    "KUBE-MARK-MASQ": Words("mark", "打标记"),
    "KUBE-MARK-DROP": Words("mark for drop", "标记为丢弃"),
}


def short_rule(step: Step) -> Words:
    """Return a short text for a step's rule.

    >>> from k8sedu.kube.proxy.packet import Packet
    >>> packet = Packet("10.244.1.9", 40001, "10.96.0.7", 80)
    >>> match = '--comment "default/web -> 10.244.1.3:8080" -m statistic --mode random'
    >>> rule = f"-A KUBE-SVC-X {match} --probability 0.5 -j KUBE-SEP-Y"
    >>> short_rule(
    ...     Step(
    ...         "PREROUTING",
    ...         "nat",
    ...         "KUBE-SVC-X",
    ...         2,
    ...         rule,
    ...         True,
    ...         Verdict("jump", "KUBE-SEP-Y"),
    ...         packet,
    ...     )
    ... ).en
    'p = 0.5 → 10.244.1.3:8080'
    """
    return short_text(step.rule, step.table)


def short_text(rule: str, table: str = "nat") -> Words:
    """Return a short text for a rule."""
    if rule.startswith("-A ") and table != "ipvs":
        return _iptables(rule)
    if table == "ipvs":
        return _ipvs(rule)
    return in_words(rule, PROGRAM) or _nft(rule)


def done(verdict: Verdict) -> Words:
    """Return a short text for an action of conntrack or the routing table.

    >>> done(Verdict("rewritten from", "10.96.0.7:80")).zh, done(Verdict("out", "cbr0")).en
    ('还原为 10.96.0.7:80', 'out via cbr0')
    """
    words = DONE.get(verdict.action)
    if words is None:
        return Words(verdict, verdict)
    return Words(*(text.format(verdict.target) for text in words))


DONE = {
    "rewritten from": Words("back to {}", "还原为 {}"),
    "known": Words("known connection", "已知的连接"),
    "out": Words("out via {}", "经 {} 发出"),
}
"""Action → the short text for it; `{}` is replaced with the target."""
PROGRAM = {
    LISTENS: Words(LISTENS, "监听端口 {port}"),
    NEXT_ENDPOINT: Words(NEXT_ENDPOINT, "第 {number} 次：轮到 {endpoint}"),
    ANSWER: Words(ANSWER, "端点的响应"),
}
"""Template for the text of a step in userspace mode → the short text for it."""


def short_chain(step: Step) -> Words:
    """Return the title of a chain.

    >>> from k8sedu.kube.proxy.packet import Packet
    >>> short_chain(
    ...     Step(
    ...         "FORWARD",
    ...         "routing",
    ...         "",
    ...         0,
    ...         "to 10.244.1.3",
    ...         True,
    ...         Verdict("out", "cbr0", link="by"),
    ...         Packet("10.0.0.1", 1, "10.0.0.2", 2),
    ...     )
    ... ).zh
    '路由'
    """
    if not step.chain:
        return PLACES.get(step.table, Words(step.table, step.table))
    if step.table == "ipvs":
        return Words(f"virtual server {step.chain}", f"虚拟服务器 {step.chain}")
    if step.table == "kube-proxy":
        return Words(f"kube-proxy process: {step.chain}", f"kube-proxy 程序：{step.chain}")
    return Words(step.chain, step.chain)


PLACES: Mapping[str, Words] = {
    "routing": Words("routing", "路由"),
    "conntrack": Words("conntrack", "连接跟踪（conntrack）"),
    "ipvs": Words("IPVS", "IPVS"),
    "kube-proxy": Words("kube-proxy process", "kube-proxy 程序"),
}


# -- iptables --------------------------------------------------------------------------------------


def _iptables(rule: str) -> Words:
    options = [
        option
        for option in _options(split_leniently(rule))
        if not (option[0] in {"-d", "--dport"} and rule.startswith(OWN))
    ]
    comment = next((value for name, value, _ in options if name == "--comment"), "")
    conditions = [
        found
        for name, value, is_not in options
        if (found := _condition(name, value, is_not, options)) is not None
    ]
    target = _target(
        next((value for name, value, _ in options if name in {"-j", "-g"}), ""), comment, options
    )
    phrases = [
        separated(conditions),
        target,
    ]
    if not conditions and "-> " in comment:
        phrases[0] = Words("otherwise", "否则")
    if conditions and PORTAL.match(comment) and target.en.startswith(CHAINS):
        name = comment.partition(" ")[0]
        return Words(
            *(f"{name}  {part.removeprefix('to ').removeprefix('去往 ')}" for part in phrases[0])
        )
    return Words(*(" → ".join(filter(None, parts)) for parts in zip(*phrases, strict=True)))


OWN = ("-A KUBE-SVC-", "-A KUBE-SVL-", "-A KUBE-SEP-", "-A KUBE-EXT-", "-A KUBE-FW-")
"""Chains of one Service, in whose rules the Service's own address is redundant."""
CHAINS = ("KUBE-SVC-", "KUBE-EXT-", "KUBE-SVL-", "KUBE-FW-")
PORTAL = re.compile(r"\S+/\S+( |$)")


def _options(words: list[str]) -> Iterator[tuple[str, str, bool]]:
    """Yield (option, its value, whether it is negated)."""
    place = 0
    is_not = False
    while place < len(words):
        word = words[place]
        is_option = words[place].startswith("-")
        if word == "!":
            is_not = True
        elif is_option:
            until = place + 1
            while until < len(words) and not words[until].startswith("-") and words[until] != "!":
                until += 1
            yield word, " ".join(words[place + 1 : until]), is_not
            place = until - 1
            is_not = False
        place += 1


def _condition(
    name: str,
    value: str,
    is_not: bool,  # noqa: FBT001 (a row)
    options: list[tuple[str, str, bool]],
) -> Words | None:
    if name in SILENT and not (name == "-p" and value.lower() not in NOTHING):
        return None
    phrase = CONDITIONS.get(name)
    if phrase is None:
        return None
    if name == "-d":
        port = next((number for option, number, _ in options if option == "--dport"), "")
        value = value.removesuffix("/32") + (f":{port}" if port else "")
    if name == "--dport" and any(option == "-d" for option, *_ in options):
        return None
    english, chinese = phrase(value)
    return Words(("not " if is_not else "") + english, ("非" if is_not else "") + chinese)


def _pair(english: str, chinese: str) -> Callable[[str], tuple[str, str]]:
    return lambda value: (english.format(value), chinese.format(value))


CONDITIONS: Mapping[str, Callable[[str], tuple[str, str]]] = {
    "-d": _pair("to {}", "去往 {}"),
    "-s": _pair("from {}", "来自 {}"),
    "--dport": _pair("port {}", "端口 {}"),
    "--probability": lambda value: (text := f"p = {float(value):.5g}", text),
    "--ctstate": _pair("{}", "{}"),
    "--mark": _pair("marked", "有标记"),
    "--match-set": lambda value: (
        f"in {value.partition(' ')[0]}",
        f"在 {value.partition(' ')[0]} 中",
    ),
    "--dst-type": _pair("to {}", "目的 {}"),
    "--src-type": _pair("from {}", "来源 {}"),
    "--seconds": _pair("seen in {} s", "{} 秒内来过"),
    "--vport": _pair("port {}", "端口 {}"),
    "-i": _pair("in via {}", "入 {}"),
    "-o": _pair("out via {}", "出 {}"),
}


def _target(target: str, comment: str, options: list[tuple[str, str, bool]]) -> Words:
    if target in TARGETS:
        return TARGETS[target]
    if target == "DNAT":
        goal = next((value for name, value, _ in options if name == "--to-destination"), "")
        return Words(f"DNAT to {goal}", f"DNAT 到 {goal}")
    if target == "REDIRECT":
        port = next((value for name, value, _ in options if name == "--to-ports"), "")
        return Words(f"port {port} of the node", f"本节点的端口 {port}")
    goal = comment.rpartition("-> ")[2] if "-> " in comment else ""
    return Words(goal or target, goal or target)


# -- the others ------------------------------------------------------------------------------------


def _ipvs(rule: str) -> Words:
    scheduler = re.search(r"-s (\w+)", rule)
    if scheduler is None:
        return Words(rule, "已知的连接" if rule == KNOWN_CONNECTION else rule)
    return Words(f"scheduler {scheduler[1]}", f"调度算法 {scheduler[1]}")


def _nft(rule: str) -> Words:
    """Shorten an nft rule: remove the parts of the lookup key and the list of verdicts."""
    text = re.sub(r"^ip6? daddr \. meta l4proto \. th dport ", "", rule)
    text = re.sub(
        r"^ip6? daddr \S+ \w+ dport \d+ (?=ip6? saddr)|^meta l4proto \w+ (?=dnat)", "", text
    )
    text = text.replace("jump mark-for-masquerade", "→ mark")
    text = re.sub(r' comment "[^"]*"', "", text)
    match = re.match(r"(numgen \w+ mod (\d+)) vmap \{", text)
    if match is not None:
        return Words(f"{match[1]} → one of {match[2]}", f"{match[1]} → {match[2]} 选 1")
    text = re.sub(r"endpoint-\w+-\S*?__(\S+)/(\d+)", r"\1:\2", text)
    return Words(text, text.replace("→ mark", "→ 打标记"))
