r"""Convert LaTeX in a student's answer or on a lesson's card to MathML, which needs no script.

Slides use MathJax instead. It is not used here, because it is optional, and because its commands
can add links and styles to a page, load files and loop forever. The package latex2mathml passes on
links, styles and even HTML tags. Here, every tag and attribute comes from this module, and the
formula supplies only escaped text.

>>> mathml(r"x^2")
'<math><mrow><msup><mi>x</mi><mn>2</mn></msup></mrow></math>'
>>> mathml(r"\href{x}{y}")

Source: MathML Core (W3C); the character names of HTML, most of which are also LaTeX's.
Left out: macros, colors, labels and packages. Such a formula is shown as it was typed.
"""

from __future__ import annotations

import re
from collections import deque
from html import escape
from html.entities import html5
from unicodedata import lookup, normalize

_TOKEN = re.compile(r"\\[A-Za-z]+|\\.|\d+(?:\.\d+)?|\s+|.", re.DOTALL)
_SYMBOLS = {
    "cdot": "⋅", "cdots": "⋯", "ldots": "…", "dots": "…", "vdots": "⋮", "ddots": "⋱",
    "infty": "∞", "neq": "≠", "to": "→", "gets": "←", "implies": "⟹", "land": "∧", "lor": "∨",
    "neg": "¬", "lnot": "¬", "exists": "∃", "partial": "∂", "circ": "∘", "star": "⋆",
    "propto": "∝", "lvert": "|", "rvert": "|", "lVert": "‖", "rVert": "‖", "|": "‖",
    "colon": ":", "checkmark": "✓", "epsilon": "ϵ", "varepsilon": "ε", "phi": "ϕ", "varphi": "φ",
}  # fmt: skip
"""The symbols that have no name in HTML, or another meaning."""
_WITH_LIMITS = {"lim", "max", "min", "sup", "inf", "argmax", "argmin"}
_FUNCTIONS = _WITH_LIMITS | {
    "log", "ln", "lg", "exp", "sin", "cos", "tan", "arcsin", "arccos", "arctan", "sinh", "cosh",
    "tanh", "cot", "sec", "csc", "det", "dim", "gcd", "deg", "arg", "ker", "Pr", "mod", "bmod",
}  # fmt: skip
_SPACES = {",": 0.17, ":": 0.22, ";": 0.28, " ": 0.25, "!": 0, "quad": 1, "qquad": 2}
_ACCENTS = {"hat": "^", "widehat": "^", "bar": "¯", "overline": "‾", "vec": "→", "tilde": "~"}
_ACCENTS |= {"dot": "˙", "ddot": "¨"}
_TEXTS = {"text", "textrm", "textbf", "textit", "texttt", "mbox", "operatorname"}
_TEXTS |= {"mathrm", "mathit", "mathsf", "mathtt"}
_FONTS = {"mathbb": "DOUBLE-STRUCK", "mathcal": "SCRIPT", "mathbf": "BOLD", "boldsymbol": "BOLD"}
_IGNORED = re.compile(r"(?:display|text)style|(?:no)?limits|[bB]igg?[lr]?|nonumber|notag")
_TABLES = {"pmatrix": "()", "bmatrix": "[]", "vmatrix": "||", "cases": "{.", "matrix": ".."}
_TABLES |= dict.fromkeys(("align", "aligned", "equation", "gather", "split", "array"), "..")
_ENDS = ("", "}", "&", "\\\\", "\\end", "\\right")


def mathml(tex: str, *, is_displayed: bool = False) -> str | None:
    """Return a formula as a `math` element, or None if it is malformed or not supported."""
    formula = _Formula(tex)
    try:
        content = formula.read_lines("")
    except (ValueError, RecursionError):
        return None
    start = '<math display="block">' if is_displayed else "<math>"
    return f"{start}{content}</math>"


class _Formula:
    """The unread tokens of a formula. Each method reads one construct, or raises ValueError."""

    def __init__(self, tex: str) -> None:
        self._tokens = deque(_TOKEN.findall(tex))

    def _peek(self) -> str:
        while self._tokens and self._tokens[0].isspace():
            self._tokens.popleft()
        return self._tokens[0] if self._tokens else ""

    def _take(self) -> str:
        return self._tokens.popleft() if self._peek() else ""

    def read_lines(self, end: str, kind: str = "aligned") -> str:
        """Read up to the token `end`. Several lines or columns become a table."""
        rows = [[self._row()]]
        while (token := self._take()) != end:
            if token == "\\\\":
                rows.append([])
            elif token != "&":
                raise ValueError(token)
            rows[-1].append(self._row())
        if len(rows) == len(rows[0]) == 1:
            return rows[0][0]
        cells = ("".join(f"<mtd>{cell}</mtd>" for cell in row) for row in rows)
        content = "".join(f"<mtr>{row}</mtr>" for row in cells)
        return f'<mtable class="{kind}">{content}</mtable>'

    def _row(self, end: str = "") -> str:
        parts = []
        while self._peek() not in (*_ENDS, end):
            parts.append(self._with_scripts())
        return f"<mrow>{''.join(parts)}</mrow>"

    def _closed(self, end: str) -> str:
        row = self._row(end)
        if self._take() != end:
            raise ValueError(end)
        return row

    def _with_scripts(self) -> str:
        name = self._peek().removeprefix("\\")
        base = "<mrow></mrow>" if self._peek() in ("_", "^") else self._atom()
        scripts: dict[str, str] = {}
        while self._peek() in ("_", "^", "\\limits"):
            sign = self._take()
            if sign in scripts:
                raise ValueError(sign)
            if sign != "\\limits":
                scripts[sign] = self._argument()
        if scripts:
            has_limits = name in ("sum", "prod", "bigcup", "bigcap", *_WITH_LIMITS)
            below, above = ("under", "over") if has_limits else ("sub", "sup")
            tag = "m"
            if "_" in scripts:
                tag += below
            if "^" in scripts:
                tag += above
            base = f"<{tag}>{base}{scripts.get('_', '')}{scripts.get('^', '')}</{tag}>"
        return base

    def _argument(self) -> str:
        if self._peek()[:1].isdecimal():  # \frac12 has two arguments
            self._tokens.extendleft(reversed(self._take()))
        return self._atom()

    def _text(self) -> str:
        """Read an argument as text."""
        if (token := self._take()) != "{":
            return token
        parts: list[str] = []
        depth = 1
        while self._tokens:
            token = self._tokens.popleft()
            if token == "{":
                depth += 1
            elif token == "}":
                depth -= 1
            if not depth:
                return "".join(parts)
            if token == "$" or re.match(r"\\[A-Za-z]", token):
                break
            parts.append(token.removeprefix("\\"))
        raise ValueError(token)

    def _atom(self) -> str:
        token = self._take()
        if token in (*_ENDS, "_", "^", "\\"):
            raise ValueError(token)
        if token == "{":
            return self._closed("}")
        if token == "~":
            return self._command(" ")
        return self._command(token[1:]) if token.startswith("\\") else _leaf(token)

    def _command(self, name: str) -> str:
        if name in ("frac", "dfrac", "tfrac"):
            return f"<mfrac>{self._argument()}{self._argument()}</mfrac>"
        if name == "binom":
            pair = f'<mfrac linethickness="0">{self._argument()}{self._argument()}</mfrac>'
            return _fenced("(", pair, ")")
        if name in _ACCENTS:
            return f'<mover accent="true">{self._argument()}<mo>{_ACCENTS[name]}</mo></mover>'
        if name in _TEXTS:
            return f"<mtext>{escape(self._text()).replace(' ', '&#160;')}</mtext>"
        if name in _FONTS:
            return f"<mi>{escape(''.join(_in_font(name, sign) for sign in self._text()))}</mi>"
        if name == "left":
            return _fenced(self._fence(), self._closed("\\right"), self._fence())
        if name == "boxed":
            return f'<mrow class="boxed">{self._argument()}</mrow>'
        if name == "pmod":
            return _fenced("(", _named("mod") + self._argument(), ")")
        return self._construct(name)

    def _construct(self, name: str) -> str:
        if name in ("overset", "stackrel", "xrightarrow") and self._peek() != "[":
            above = self._argument()
            base = "<mo>→</mo>" if name == "xrightarrow" else self._argument()
            return f"<mover>{base}{above}</mover>"
        if name == "not":
            return _leaf(normalize("NFC", self._fence() + "\N{COMBINING LONG SOLIDUS OVERLAY}"))
        if name == "sqrt":
            return self._root()
        return self._environment() if name == "begin" else _named(name)

    def _fence(self) -> str:
        token = self._take()
        return _symbol(token[1:]) if token.startswith("\\") else token

    def _root(self) -> str:
        if self._peek() != "[":
            return f"<msqrt>{self._argument()}</msqrt>"
        self._take()
        degree = self._closed("]")
        return f"<mroot>{self._argument()}{degree}</mroot>"

    def _environment(self) -> str:
        name = self._text().removesuffix("*")
        if name not in _TABLES:
            raise ValueError(name)
        if name == "array":
            self._text()  # the alignment of the columns
        table = self.read_lines("\\end", name)
        self._text()
        brackets = _TABLES[name]
        return _fenced(brackets[0], table, brackets[1])


def _named(name: str) -> str:
    """Return a command that has no arguments."""
    if name in _SPACES:
        return f'<mspace width="{_SPACES[name]}em"></mspace>'
    if name in _FUNCTIONS:
        limits = ' movablelimits="true"' if name in _WITH_LIMITS else ""
        return f'<mo lspace="0.17em" rspace="0.17em"{limits}>{name.removeprefix("b")}</mo>'
    return "<mrow></mrow>" if _IGNORED.fullmatch(name) else _leaf(_symbol(name))


def _symbol(name: str) -> str:
    if name in ("{", "}", "%", "$", "&", "#", "_"):
        return name
    # HTML's `not` is ¬, whereas LaTeX's strikes out the next symbol.
    symbol = _SYMBOLS.get(name) or html5.get(f"{name};")
    if not symbol or name == "not":
        raise ValueError(name)
    return symbol


def _leaf(text: str) -> str:
    if text[0].isdecimal():
        return f"<mn>{text}</mn>"
    if text.isalpha() or text in "∞∅/.%":
        return f"<mi>{text}</mi>"
    fixed = ' stretchy="false"' if text in "()[]{}|‖⌊⌋⌈⌉⟨⟩" else ""
    operator = text.replace("-", "−").replace("'", "′")
    return f"<mo{fixed}>{escape(operator)}</mo>"


def _fenced(left: str, content: str, right: str) -> str:
    """Put brackets of the content's height around it. A period stands for no bracket."""
    before, after = ("" if sign == "." else f"<mo>{escape(sign)}</mo>" for sign in (left, right))
    return f"<mrow>{before}{content}{after}</mrow>"


def _in_font(command: str, sign: str) -> str:
    """Return a letter in a mathematical font. Unicode has older names for some, such as ℕ."""
    name = f"{_FONTS[command]} {'CAPITAL' if sign.isupper() else 'SMALL'} {sign.upper()}"
    for known in (f"MATHEMATICAL {name}", name):
        try:
            return lookup(known)
        except KeyError:
            continue
    return sign
