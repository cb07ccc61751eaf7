"""Rules as `iptables-save` prints them: the form in which the kernel stores the rules of
kube-proxy.

The two forms differ, which is confusing if you compare a real dump with kube-proxy's input:
addresses end in `/32`, the protocol comes before the comment, a single operation replaces the three
that set marks, and probabilities are multiples of 2⁻³¹.

Source: iptables 1.8, iptables/iptables.c (save_rule4), extensions/libxt_*.c (the `save` functions),
libxtables/xtables.c.
"""

import re
from collections.abc import Callable, Iterator

from k8sedu.kube.proxy.iptables.probability import saved_probability
from k8sedu.kube.proxy.iptables.syntax import Module, Option, Parts, parse_rule

PLAIN = re.compile(r"[A-Za-z0-9_-]+")
"""A text that needs no quotes."""
ORDER = ("-s", "-d", "-i", "-o", "-p", "-f")
"""The order in which the options for the packet's header are printed."""
ESCAPED = re.compile(r"([\"\\'])")
"""The characters that get a backslash in a quoted comment."""
STATES = ("INVALID", "NEW", "RELATED", "ESTABLISHED", "UNTRACKED", "SNAT", "DNAT")
"""The states of a connection, in the order in which they are printed."""


def format_saved_rule(line: str, *, is_ipv6: bool = False) -> str:
    """Return a rule as `iptables-save` or `ip6tables-save` prints it.

    >>> format_saved_rule(
    ...     '-A KUBE-SERVICES -m comment --comment "ns1/svc1 cluster IP"'
    ...     " -m tcp -p tcp -d 172.30.1.1 --dport 80 -j KUBE-SVC-X"
    ... )
    '-A KUBE-SERVICES -d 172.30.1.1/32 -p tcp -m comment --comment "ns1/svc1 cluster IP" -m tcp
    --dport 80 -j KUBE-SVC-X'
    >>> format_saved_rule("-A KUBE-MARK-MASQ -j MARK --or-mark 0x00004000")
    '-A KUBE-MARK-MASQ -j MARK --set-xmark 0x4000/0x4000'
    """
    parts = parse_rule(line)
    head = sorted(parts.head, key=lambda option: ORDER.index(option.name))
    words = [f"-A {parts.chain}", *map(_format_header, head)]
    words += [_format_module(module, is_ipv6=is_ipv6) for module in parts.modules]
    return " ".join([*words, *_format_target(parts, is_ipv6=is_ipv6)])


def _format_negation(option: Option) -> str:
    return "! " if option.is_negated else ""


def _format_header(option: Option) -> str:
    value = option.value
    if option.name in {"-s", "-d"} and "/" not in value:
        value += "/128" if ":" in value else "/32"
    return f"{_format_negation(option)}{option.name} {value}".rstrip()


def _format_module(module: Module, *, is_ipv6: bool) -> str:
    if module.name in MODULES:
        return MODULES[module.name](module, is_ipv6)
    return " ".join([f"-m {module.name}", *map(_format_option, module.options)])


def _format_option(option: Option) -> str:
    return " ".join(
        [f"{_format_negation(option)}{option.name}", *map(_quote_if_needed, option.values)]
    )


def _quote_if_needed(text: str) -> str:
    # Networks such as 10.0.0.0/8 and lists stay bare, even if they contain a slash.
    if PLAIN.fullmatch(text) or text[:1].isdigit() or "," in text:
        return text
    if " " in text or "/" in text:
        return f'"{text}"'
    return text


def _format_comment(module: Module, _: bool) -> str:  # noqa: FBT001 (all printers of modules are called alike)
    text = module.value("--comment")
    argument = text if PLAIN.fullmatch(text) else '"' + ESCAPED.sub(r"\\\1", text) + '"'
    return f"-m comment --comment {argument}"


def _format_statistic(module: Module, _: bool) -> str:  # noqa: FBT001 (as above)
    if module.value("--mode") != "random":
        return " ".join(["-m statistic", *map(_format_option, module.options)])
    probability = saved_probability(module.value("--probability"))
    return f"-m statistic --mode random --probability {probability}"


def _format_recent(module: Module, is_ipv6: bool) -> str:  # noqa: FBT001 (as above)
    verb = next(
        option
        for option in module.options
        if option.name in {"--set", "--rcheck", "--update", "--remove"}
    )
    seconds = module.option("--seconds")
    words = ["-m recent", f"{_format_negation(verb)}{verb.name}"]
    if seconds is not None:
        words.append(f"--seconds {seconds.value}")
    if module.option("--reap") is not None:
        words.append("--reap")
    # `iptables-save` also prints the defaults that kube-proxy leaves out: --mask and --rsource.
    mask = "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff" if is_ipv6 else "255.255.255.255"
    return " ".join(
        [
            *words,
            f"--name {module.value('--name')}",
            f"--mask {module.value('--mask', default=mask)}",
            "--rsource",
        ]
    )


def _format_conntrack(module: Module, _: bool) -> str:  # noqa: FBT001 (as above)
    option = module.option("--ctstate")
    if option is None:
        return " ".join(["-m conntrack", *map(_format_option, module.options)])
    # The kernel stores the states as bits, so their original order is lost.
    rule_states = option.value.split(",")
    states = ",".join(state for state in STATES if state in rule_states)
    return f"-m conntrack {_format_negation(option)}--ctstate {states}"


def _format_mark(module: Module, _: bool) -> str:  # noqa: FBT001 (as above)
    option = module.option("--mark")
    assert option is not None, module
    value, _slash, mask = option.value.partition("/")
    mask_suffix = f"/{_format_hex(mask)}" if mask else ""
    return f"-m mark {_format_negation(option)}--mark {_format_hex(value)}{mask_suffix}"


MODULES: dict[str, Callable[[Module, bool], str]] = {
    "comment": _format_comment,
    "statistic": _format_statistic,
    "recent": _format_recent,
    "conntrack": _format_conntrack,
    "mark": _format_mark,
}
"""Module → its formatter, whose second argument says whether the rule is for IPv6."""


def _format_hex(text: str) -> str:
    return f"{int(text, 0):#x}"


def _format_target(parts: Parts, *, is_ipv6: bool) -> Iterator[str]:
    if not parts.target:
        return
    yield f"{'-g' if parts.is_goto else '-j'} {parts.target}"
    if parts.target == "MARK" and parts.options and parts.options[0].name != "--set-xmark":
        yield f"--set-xmark {_format_xmark(parts.options[0])}"
        return
    if parts.target == "REJECT" and not parts.options:
        yield f"--reject-with {'icmp6' if is_ipv6 else 'icmp'}-port-unreachable"
        return
    yield from (" ".join([f"{option.name}", *option.values]) for option in parts.options)


def _format_xmark(option: Option) -> str:
    """Return the value and the mask of the kernel's only operation for marks: it clears the bits of
    the mask, then flips the bits of the value.
    """
    value, _, mask = option.value.partition("/")
    number = int(value, 0)
    pairs = {
        "--or-mark": (number, number),
        "--xor-mark": (number, 0),
        "--and-mark": (0, ~number & 0xFFFFFFFF),
        "--set-mark": (number, int(mask or "0xffffffff", 0) | number),
    }
    flips, clears = pairs[option.name]
    return f"{flips:#x}/{clears:#x}"
