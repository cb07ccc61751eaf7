"""The syntax of a rule: it has the same parts in every notation.

kube-proxy writes `-m tcp -p tcp -d 10.96.0.7 --dport 80`, and `iptables-save` prints the same rule
as `-d 10.96.0.7/32 -p tcp -m tcp --dport 80`. Both are parsed into the same parts: conditions on
the packet's header, conditions of modules, and the target.

Source: iptables(8), iptables-extensions(8); iptables, xtables_save_string and save_rule4 in
iptables/iptables.c.
"""

import re
from typing import NamedTuple

from k8sedu.errors import K8sEduError

TOKEN = re.compile(r'"((?:[^"\\]|\\.)*)"|(\S+)')
"""Captures either the inside of a "quoted string" with backslash escapes, or a bare word."""
ESCAPED = re.compile(r"\\(.)")
HEAD = {
    "-s": "-s",
    "--source": "-s",
    "--src": "-s",
    "-d": "-d",
    "--destination": "-d",
    "--dst": "-d",
    "-i": "-i",
    "--in-interface": "-i",
    "-o": "-o",
    "--out-interface": "-o",
    "-p": "-p",
    "--protocol": "-p",
    "-f": "-f",
    "--fragment": "-f",
}
"""Options about the header of the packet → their short form, in the order in which `iptables-save`
prints them.
"""
PORTS = {"--dport", "--sport", "--destination-port", "--source-port"}
COUNTERS = {"-c", "--set-counters"}
"""Options with the packet and byte counters of a rule, as `iptables -S -v` prints them."""


class RuleError(K8sEduError, ValueError):
    """Raised if a line is not an iptables rule."""


class Option(NamedTuple):
    """One option with its values."""

    name: str
    values: tuple[str, ...] = ()
    is_negated: bool = False

    @property
    def value(self) -> str:
        """The first value of the option."""
        return self.values[0] if self.values else ""


class Module(NamedTuple):
    """A module of conditions (`-m`), with its options."""

    name: str
    options: tuple[Option, ...]

    def option(self, *names: str) -> Option | None:
        """Return the option with one of these names."""
        return next((option for option in self.options if option.name in names), None)

    def value(self, *names: str, default: str = "") -> str:
        """Return the value of the option with one of these names."""
        option = self.option(*names)
        return option.value if option is not None else default


class Parts(NamedTuple):
    """A parsed rule."""

    chain: str
    head: tuple[Option, ...]
    """The conditions on the packet's header, such as `-d 10.96.0.7`."""
    modules: tuple[Module, ...]
    target: str
    """The target or the next chain; empty for a rule without one."""
    is_goto: bool
    options: tuple[Option, ...]
    """The options of the target."""

    @property
    def comment(self) -> str:
        """The comment of the rule."""
        return next(
            (module.value("--comment") for module in self.modules if module.name == "comment"), ""
        )


class _Token(NamedTuple):
    text: str
    is_quoted: bool


def parse_rule(line: str) -> Parts:
    """Parse a rule.

    >>> comment = '-m comment --comment "ns1/svc1 cluster IP"'
    >>> match = f"{comment} -m tcp -p tcp -d 172.30.1.1 --dport 80"
    >>> line = f"-A KUBE-SERVICES {match} -j KUBE-SVC-X"
    >>> parts = parse_rule(line)
    >>> (
    ...     parts.comment,
    ...     parts.target,
    ...     [module.name for module in parts.modules],
    ...     [option.name for option in parts.head],
    ... )
    ('ns1/svc1 cluster IP', 'KUBE-SVC-X', ['comment', 'tcp'], ['-p', '-d'])

    Raises:
        RuleError: the line does not begin with `-A CHAIN`.
    """
    tokens = [
        _Token(bare_text, is_quoted=False)
        if bare_text
        else _Token(_remove_escapes(quoted_text), is_quoted=True)
        for quoted_text, bare_text in TOKEN.findall(line)
    ]
    if len(tokens) < 2 or tokens[0].text not in {"-A", "-I"}:
        raise RuleError(
            f"{line[:80]!r} is not an iptables rule: expected -A and a chain at the start"
        )
    return _Reader(tokens[1].text, tokens[2:]).parts()


def _remove_escapes(text: str) -> str:
    return ESCAPED.sub(r"\1", text) if "\\" in text else text


class _Reader:
    """Reads the tokens of a rule."""

    def __init__(self, chain: str, tokens: list[_Token]) -> None:
        self.chain = chain
        self.tokens = tokens
        self.position = 0
        self.head: list[Option] = []
        self.modules: list[tuple[str, list[Option]]] = []
        self.target = ""
        self.is_goto = False
        self.options: list[Option] = []

    def parts(self) -> Parts:
        """Parse all tokens."""
        while self.position < len(self.tokens):
            self._read_option()
        modules = tuple(Module(name, tuple(options)) for name, options in self.modules)
        return Parts(
            chain=self.chain,
            head=tuple(self.head),
            modules=modules,
            target=self.target,
            is_goto=self.is_goto,
            options=tuple(self.options),
        )

    def _read_option(self) -> None:
        name = self._read_token().text
        is_negated = name == "!"
        if is_negated:
            name = self._read_token().text
        option = Option(name, tuple(self._read_values()), is_negated)
        if name in HEAD:
            self.head.append(option._replace(name=HEAD[name]))
        elif name in {"-m", "--match"}:
            self.modules.append((option.value, []))
        elif name in {"-j", "--jump", "-g", "--goto"}:
            self.target = option.value
            self.is_goto = name in {"-g", "--goto"}
        elif name in COUNTERS:
            return
        elif self.target:
            # An option after `-j` belongs to the target.
            self.options.append(option)
        else:
            self._add_module_option(option)

    def _add_module_option(self, option: Option) -> None:
        protocol = next((header.value for header in self.head if header.name == "-p"), "")
        last_module, _ = self.modules[-1] if self.modules else (None, None)
        is_stray_port = option.name in PORTS and last_module not in {protocol, "multiport"}
        if protocol and (last_module is None or is_stray_port):
            # `-p tcp --dport 80` needs no `-m tcp`: iptables loads the protocol's module by itself.
            self.modules.append((protocol, []))
        if not self.modules:
            raise RuleError(
                f"expected -m MODULE before {option.name}, which is an option of a module"
            )
        _, module_options = self.modules[-1]
        module_options.append(option)

    def _read_token(self) -> _Token:
        if self.position == len(self.tokens):
            raise RuleError("expected an option after '!', but the rule ends there")
        self.position += 1
        return self.tokens[self.position - 1]

    def _read_values(self) -> list[str]:
        values = []
        while self.position < len(self.tokens):
            token = self.tokens[self.position]
            is_option_name = token.text.startswith("-") and token.text != "-"
            if not token.is_quoted and (token.text == "!" or is_option_name):
                break
            values.append(token.text)
            self.position += 1
        return values
