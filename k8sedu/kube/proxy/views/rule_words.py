"""Shortens rules to fit on a slide, such as `-A KUBE-SVC-… -m statistic --mode random --probability
0.5 -j KUBE-SEP-…`.

A row of a picture has room only for the conditions that distinguish the rule, and for its target.
The card of the row and `walk_table` show the full text. Technical words stay as the tools print
them; only the words between them are translated.

This module parses the rules of iptables, ipvsadm and nft as text, because their format has a
grammar and a dump of a real node contains nothing else. `rule_texts` has the texts that the model
itself writes.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.proxy.packet import (
    Step,
    Verdict,
)
from k8sedu.kube.proxy.rule_texts import ANSWER, KNOWN_CONNECTION, LISTENS, NEXT_ENDPOINT
from k8sedu.language import Words, join_with_commas
from k8sedu.text.shell_words import split_leniently
from k8sedu.text.templates import translate_by_template

OMITTED_OPTIONS = frozenset(("-m", "--mode", "-p", "--comment", "-A"))
"""Options that are left out of the short text, because the picture shows their value elsewhere or
does not need it.
"""
USUAL_PROTOCOLS = frozenset(("tcp", "udp", "sctp"))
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
    >>> verdict = Verdict("jump", "KUBE-SEP-Y")
    >>> short_rule(Step("PREROUTING", "nat", "KUBE-SVC-X", 2, rule, True, verdict, packet)).en
    'p = 0.5 → 10.244.1.3:8080'
    """
    return short_text(step.rule, step.table)


def short_text(rule: str, table: str = "nat") -> Words:
    """Return a short text for a rule."""
    if rule.startswith("-A ") and table != "ipvs":
        return _shorten_iptables_rule(rule)
    if table == "ipvs":
        return _shorten_ipvs_rule(rule)
    return translate_by_template(rule, USERSPACE_TEXTS) or _shorten_nft_rule(rule)


def short_verdict(verdict: Verdict) -> Words:
    """Return a short text for an action of conntrack or the routing table.

    >>> (
    ...     short_verdict(Verdict("rewritten from", "10.96.0.7:80")).zh,
    ...     short_verdict(Verdict("out", "cbr0")).en,
    ... )
    ('还原为 10.96.0.7:80', 'out via cbr0')
    """
    templates = ACTION_TEXTS.get(verdict.action)
    if templates is None:
        return Words(verdict, verdict)
    return Words(*(text.format(verdict.target) for text in templates))


ACTION_TEXTS = {
    "rewritten from": Words("back to {}", "还原为 {}"),
    "known": Words("known connection", "已知的连接"),
    "out": Words("out via {}", "经 {} 发出"),
}
"""Action → the short text for it; `{}` is replaced with the target."""
USERSPACE_TEXTS = {
    LISTENS: Words(LISTENS, "监听端口 {port}"),
    NEXT_ENDPOINT: Words(NEXT_ENDPOINT, "第 {number} 次：轮到 {endpoint}"),
    ANSWER: Words(ANSWER, "端点的响应"),
}
"""Template for the text of a step in userspace mode → the short text for it."""


def short_chain(step: Step) -> Words:
    """Return the title of a chain.

    >>> from k8sedu.kube.proxy.packet import Packet
    >>> packet = Packet("10.0.0.1", 1, "10.0.0.2", 2)
    >>> verdict = Verdict("out", "cbr0", link="by")
    >>> short_chain(Step("FORWARD", "routing", "", 0, "to 10.244.1.3", True, verdict, packet)).zh
    '路由'
    """
    if not step.chain:
        return TABLE_TITLES.get(step.table, Words(step.table, step.table))
    if step.table == "ipvs":
        return Words(f"virtual server {step.chain}", f"虚拟服务器 {step.chain}")
    if step.table == "kube-proxy":
        return Words(f"kube-proxy process: {step.chain}", f"kube-proxy 程序：{step.chain}")
    return Words(step.chain, step.chain)


TABLE_TITLES: Mapping[str, Words] = {
    "routing": Words("routing", "路由"),
    "conntrack": Words("conntrack", "连接跟踪（conntrack）"),
    "ipvs": Words("IPVS", "IPVS"),
    "kube-proxy": Words("kube-proxy process", "kube-proxy 程序"),
}


# -- iptables --------------------------------------------------------------------------------------


class _Option(NamedTuple):
    """One option of an iptables rule, such as `! -s 10.244.0.0/16`."""

    name: str
    value: str
    is_negated: bool


def _find_value(options: list[_Option], *names: str) -> str:
    """Return the value of the first option with one of these names; empty if there is none."""
    return next((option.value for option in options if option.name in names), "")


def _shorten_iptables_rule(rule: str) -> Words:
    options = list(_parse_options(split_leniently(rule)))
    if rule.startswith(SERVICE_RULE_PREFIXES):
        options = [option for option in options if option.name not in {"-d", "--dport"}]
    comment = _find_value(options, "--comment")
    phrases = (_describe_condition(option, options) for option in options)
    conditions = [phrase for phrase in phrases if phrase is not None]
    target_name = _find_value(options, "-j", "-g")
    target = _describe_target(target_name, comment, options)
    match_text = join_with_commas(conditions)
    if not conditions and "-> " in comment:
        # The rule of a Service's last endpoint takes all remaining packets.
        match_text = Words("otherwise", "否则")
    enters_service = target_name.startswith(CHAINS) and "-> " not in comment
    if conditions and enters_service and SERVICE_COMMENT.match(comment):
        # The Service's name from the comment says more than the hashed name of its chain.
        service = comment.partition(" ")[0]
        addresses = (text.removeprefix("to ").removeprefix("去往 ") for text in match_text)
        return Words(*(f"{service}  {address}" for address in addresses))
    parts_by_language = zip(match_text, target, strict=True)
    return Words(*(" → ".join(filter(None, parts)) for parts in parts_by_language))


SERVICE_RULE_PREFIXES = (
    "-A KUBE-SVC-",
    "-A KUBE-SVL-",
    "-A KUBE-SEP-",
    "-A KUBE-EXT-",
    "-A KUBE-FW-",
)
"""Chains of one Service, in whose rules the Service's own address is redundant."""
CHAINS = ("KUBE-SVC-", "KUBE-EXT-", "KUBE-SVL-", "KUBE-FW-")
"""The prefixes of the chains through which a packet enters a Service."""
SERVICE_COMMENT = re.compile(r"\S+/\S+( |$)")
"""Matches a comment that begins with a Service's namespace and name."""


def _parse_options(tokens: list[str]) -> Iterator[_Option]:
    """Yield each option, with all words up to the next option as its value."""
    index = 0
    is_negated = False
    while index < len(tokens):
        token = tokens[index]
        is_option = tokens[index].startswith("-")
        if token == "!":
            is_negated = True
        elif is_option:
            end = index + 1
            while end < len(tokens) and not tokens[end].startswith("-") and tokens[end] != "!":
                end += 1
            yield _Option(token, " ".join(tokens[index + 1 : end]), is_negated)
            index = end - 1
            is_negated = False
        index += 1


def _describe_condition(option: _Option, options: list[_Option]) -> Words | None:
    name, value, is_negated = option
    is_unusual_protocol = name == "-p" and value.lower() not in USUAL_PROTOCOLS
    if name in OMITTED_OPTIONS and not is_unusual_protocol:
        return None
    phrase = CONDITIONS.get(name)
    if phrase is None:
        return None
    # A destination address and its port become one phrase.
    if name == "-d":
        port = _find_value(options, "--dport")
        value = value.removesuffix("/32") + (f":{port}" if port else "")
    if name == "--dport" and any(sibling.name == "-d" for sibling in options):
        return None
    english, chinese = phrase(value)
    return Words(f"not {english}", f"非{chinese}") if is_negated else Words(english, chinese)


def _make_formatter(english: str, chinese: str) -> Callable[[str], tuple[str, str]]:
    return lambda value: (english.format(value), chinese.format(value))


CONDITIONS: Mapping[str, Callable[[str], tuple[str, str]]] = {
    "-d": _make_formatter("to {}", "去往 {}"),
    "-s": _make_formatter("from {}", "来自 {}"),
    "--dport": _make_formatter("port {}", "端口 {}"),
    "--probability": lambda value: (text := f"p = {float(value):.5g}", text),
    "--ctstate": _make_formatter("{}", "{}"),
    "--mark": _make_formatter("marked", "有标记"),
    "--match-set": lambda value: (
        f"in {value.partition(' ')[0]}",
        f"在 {value.partition(' ')[0]} 中",
    ),
    "--dst-type": _make_formatter("to {}", "目的 {}"),
    "--src-type": _make_formatter("from {}", "来源 {}"),
    "--seconds": _make_formatter("seen in {} s", "{} 秒内来过"),
    "--vport": _make_formatter("port {}", "端口 {}"),
    "-i": _make_formatter("in via {}", "入 {}"),
    "-o": _make_formatter("out via {}", "出 {}"),
}
"""Option → the function that describes its value in English and in Chinese."""


def _describe_target(target: str, comment: str, options: list[_Option]) -> Words:
    if target in TARGETS:
        return TARGETS[target]
    if target == "DNAT":
        endpoint = _find_value(options, "--to-destination")
        return Words(f"DNAT to {endpoint}", f"DNAT 到 {endpoint}")
    if target == "REDIRECT":
        port = _find_value(options, "--to-ports")
        return Words(f"port {port} of the node", f"本节点的端口 {port}")
    # A jump to an endpoint's chain has a comment such as "default/web -> 10.244.1.3:8080".
    endpoint = comment.rpartition("-> ")[2] if "-> " in comment else ""
    return Words(endpoint or target, endpoint or target)


# -- the others ------------------------------------------------------------------------------------


def _shorten_ipvs_rule(rule: str) -> Words:
    scheduler = re.search(r"-s (\w+)", rule)
    if scheduler is None:
        return Words(rule, "已知的连接" if rule == KNOWN_CONNECTION else rule)
    return Words(f"scheduler {scheduler[1]}", f"调度算法 {scheduler[1]}")


def _shorten_nft_rule(rule: str) -> Words:
    """Shorten an nft rule: remove the parts of the lookup key and the list of verdicts."""
    text = re.sub(r"^ip6? daddr \. meta l4proto \. th dport ", "", rule)
    # Drop the obvious start of `ip daddr 10.96.0.7 tcp dport 80 ip saddr …`, and that of
    # `meta l4proto tcp dnat …`.
    text = re.sub(
        r"^ip6? daddr \S+ \w+ dport \d+ (?=ip6? saddr)|^meta l4proto \w+ (?=dnat)", "", text
    )
    text = text.replace("jump mark-for-masquerade", "→ mark")
    text = re.sub(r' comment "[^"]*"', "", text)
    # A random choice among three endpoints is `numgen random mod 3 vmap { … }`.
    match = re.match(r"(numgen \w+ mod (\d+)) vmap \{", text)
    if match is not None:
        return Words(f"{match[1]} → one of {match[2]}", f"{match[1]} → {match[2]} 选 1")
    # `endpoint-HASH-default/web/tcp/http__10.244.1.3/8080` becomes `10.244.1.3:8080`.
    text = re.sub(r"endpoint-\w+-\S*?__(\S+)/(\d+)", r"\1:\2", text)
    return Words(text, text.replace("→ mark", "→ 打标记"))
