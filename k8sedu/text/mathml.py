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

import re
from collections import deque
from html import escape
from html.entities import html5
from unicodedata import lookup, normalize

_TOKEN = re.compile(r"\\[A-Za-z]+|\\.|\d+(?:\.\d+)?|\s+|.", re.DOTALL)
r"""A command (`\frac`), an escaped character (`\{`), a number, white space, or one character."""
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
"""Spacing command → its width in em."""
_ACCENTS = {"hat": "^", "widehat": "^", "bar": "¯", "overline": "‾", "vec": "→", "tilde": "~"}
_ACCENTS |= {"dot": "˙", "ddot": "¨"}
_TEXT_COMMANDS = {"text", "textrm", "textbf", "textit", "texttt", "mbox", "operatorname"}
_TEXT_COMMANDS |= {"mathrm", "mathit", "mathsf", "mathtt"}
_FONTS = {"mathbb": "DOUBLE-STRUCK", "mathcal": "SCRIPT", "mathbf": "BOLD", "boldsymbol": "BOLD"}
_IGNORED = re.compile(r"(?:display|text)style|(?:no)?limits|[bB]igg?[lr]?|nonumber|notag")
r"""Commands that only fine-tune the layout, such as `\displaystyle` and `\Bigl`."""
# The left and the right bracket of each environment. As in LaTeX, a period means none.
_ENVIRONMENT_BRACKETS = {
    "pmatrix": "()",
    "bmatrix": "[]",
    "vmatrix": "||",
    "cases": "{.",
    "matrix": "..",
}
_ENVIRONMENT_BRACKETS |= dict.fromkeys(
    ("align", "aligned", "equation", "gather", "split", "array"), ".."
)
_ROW_ENDS = ("", "}", "&", "\\\\", "\\end", "\\right")


def mathml(tex: str, *, is_displayed: bool = False) -> str | None:
    """Return a formula as a `math` element, or None if it is malformed or not supported."""
    parser = _FormulaParser(tex)
    try:
        content = parser.read_lines("")
    except ValueError, RecursionError:
        return None
    start = '<math display="block">' if is_displayed else "<math>"
    return f"{start}{content}</math>"


class _FormulaParser:
    """The unread tokens of a formula. Each method reads one construct, or raises ValueError."""

    def __init__(self, tex: str) -> None:
        self._tokens = deque(_TOKEN.findall(tex))

    def _peek_token(self) -> str:
        """Skip white space and return the next token; "" at the end of the formula."""
        while self._tokens and self._tokens[0].isspace():
            self._tokens.popleft()
        return self._tokens[0] if self._tokens else ""

    def _take_token(self) -> str:
        return self._tokens.popleft() if self._peek_token() else ""

    def read_lines(self, end: str, kind: str = "aligned") -> str:
        """Read up to the token `end`. Several lines or columns become a table."""
        rows = [[self._read_row()]]
        while (token := self._take_token()) != end:
            if token == "\\\\":
                rows.append([])
            elif token != "&":
                raise ValueError(token)
            rows[-1].append(self._read_row())
        if len(rows) == len(rows[0]) == 1:
            return rows[0][0]
        cells = ("".join(f"<mtd>{cell}</mtd>" for cell in row) for row in rows)
        content = "".join(f"<mtr>{row}</mtr>" for row in cells)
        return f'<mtable class="{kind}">{content}</mtable>'

    def _read_row(self, end: str = "") -> str:
        parts = []
        while self._peek_token() not in (*_ROW_ENDS, end):
            parts.append(self._read_atom_with_scripts())
        return f"<mrow>{''.join(parts)}</mrow>"

    def _read_row_through(self, end: str) -> str:
        row = self._read_row(end)
        if self._take_token() != end:
            raise ValueError(end)
        return row

    def _read_atom_with_scripts(self) -> str:
        name = self._peek_token().removeprefix("\\")
        base = "<mrow></mrow>" if self._peek_token() in ("_", "^") else self._read_atom()
        scripts: dict[str, str] = {}
        while self._peek_token() in ("_", "^", "\\limits"):
            sign = self._take_token()
            if sign in scripts:
                raise ValueError(sign)
            if sign != "\\limits":
                scripts[sign] = self._read_argument()
        if scripts:
            has_limits = name in ("sum", "prod", "bigcup", "bigcap", *_WITH_LIMITS)
            below, above = ("under", "over") if has_limits else ("sub", "sup")
            # The tag is msub, msup or msubsup; with limits, munder, mover or munderover.
            tag = "m"
            if "_" in scripts:
                tag += below
            if "^" in scripts:
                tag += above
            base = f"<{tag}>{base}{scripts.get('_', '')}{scripts.get('^', '')}</{tag}>"
        return base

    def _read_argument(self) -> str:
        if self._peek_token()[:1].isdecimal():
            # \frac12 has two arguments, so put the number back as single digits.
            self._tokens.extendleft(reversed(self._take_token()))
        return self._read_atom()

    def _read_text(self) -> str:
        """Read an argument as text."""
        if (token := self._take_token()) != "{":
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
                # Formulas and commands within text are not supported.
                break
            parts.append(token.removeprefix("\\"))
        raise ValueError(token)

    def _read_atom(self) -> str:
        token = self._take_token()
        if token in (*_ROW_ENDS, "_", "^", "\\"):
            raise ValueError(token)
        if token == "{":
            return self._read_row_through("}")
        if token == "~":
            return self._read_command(" ")
        return self._read_command(token[1:]) if token.startswith("\\") else _render_leaf(token)

    def _read_command(self, name: str) -> str:
        if name in ("frac", "dfrac", "tfrac"):
            return f"<mfrac>{self._read_argument()}{self._read_argument()}</mfrac>"
        if name == "binom":
            pair = (
                f'<mfrac linethickness="0">{self._read_argument()}{self._read_argument()}</mfrac>'
            )
            return _enclose_in_brackets("(", pair, ")")
        if name in _ACCENTS:
            return f'<mover accent="true">{self._read_argument()}<mo>{_ACCENTS[name]}</mo></mover>'
        if name in _TEXT_COMMANDS:
            return f"<mtext>{escape(self._read_text()).replace(' ', '&#160;')}</mtext>"
        if name in _FONTS:
            letters = "".join(_apply_font(name, letter) for letter in self._read_text())
            return f"<mi>{escape(letters)}</mi>"
        if name == "left":
            return _enclose_in_brackets(
                self._read_delimiter(), self._read_row_through("\\right"), self._read_delimiter()
            )
        if name == "boxed":
            return f'<mrow class="boxed">{self._read_argument()}</mrow>'
        if name == "pmod":
            return _enclose_in_brackets(
                "(", _render_simple_command("mod") + self._read_argument(), ")"
            )
        return self._read_other_command(name)

    def _read_other_command(self, name: str) -> str:
        if name in ("overset", "stackrel", "xrightarrow") and self._peek_token() != "[":
            above = self._read_argument()
            base = "<mo>→</mo>" if name == "xrightarrow" else self._read_argument()
            return f"<mover>{base}{above}</mover>"
        if name == "not":
            return _render_leaf(
                normalize("NFC", self._read_delimiter() + "\N{COMBINING LONG SOLIDUS OVERLAY}")
            )
        if name == "sqrt":
            return self._read_root()
        return self._read_environment() if name == "begin" else _render_simple_command(name)

    def _read_delimiter(self) -> str:
        token = self._take_token()
        return _look_up_symbol(token[1:]) if token.startswith("\\") else token

    def _read_root(self) -> str:
        if self._peek_token() != "[":
            return f"<msqrt>{self._read_argument()}</msqrt>"
        self._take_token()
        degree = self._read_row_through("]")
        return f"<mroot>{self._read_argument()}{degree}</mroot>"

    def _read_environment(self) -> str:
        name = self._read_text().removesuffix("*")
        if name not in _ENVIRONMENT_BRACKETS:
            raise ValueError(name)
        if name == "array":
            self._read_text()  # the alignment of the columns
        table = self.read_lines("\\end", name)
        self._read_text()  # the name after \end
        brackets = _ENVIRONMENT_BRACKETS[name]
        return _enclose_in_brackets(brackets[0], table, brackets[1])


def _render_simple_command(name: str) -> str:
    """Return a command that has no arguments."""
    if name in _SPACES:
        return f'<mspace width="{_SPACES[name]}em"></mspace>'
    if name in _FUNCTIONS:
        limits = ' movablelimits="true"' if name in _WITH_LIMITS else ""
        # \bmod is printed as "mod".
        return f'<mo lspace="0.17em" rspace="0.17em"{limits}>{name.removeprefix("b")}</mo>'
    return "<mrow></mrow>" if _IGNORED.fullmatch(name) else _render_leaf(_look_up_symbol(name))


def _look_up_symbol(name: str) -> str:
    if name in ("{", "}", "%", "$", "&", "#", "_"):
        return name
    # HTML's `not` is ¬, whereas LaTeX's strikes out the next symbol.
    symbol = _SYMBOLS.get(name) or html5.get(f"{name};")
    if not symbol or name == "not":
        raise ValueError(name)
    return symbol


def _render_leaf(text: str) -> str:
    if text[0].isdecimal():
        return f"<mn>{text}</mn>"
    if text.isalpha() or text in "∞∅/.%":
        return f"<mi>{text}</mi>"
    attribute = ' stretchy="false"' if text in "()[]{}|‖⌊⌋⌈⌉⟨⟩" else ""
    operator = text.replace("-", "−").replace("'", "′")
    return f"<mo{attribute}>{escape(operator)}</mo>"


def _enclose_in_brackets(left: str, content: str, right: str) -> str:
    """Put brackets of the content's height around it. A period stands for no bracket."""
    before, after = (
        "" if bracket == "." else f"<mo>{escape(bracket)}</mo>" for bracket in (left, right)
    )
    return f"<mrow>{before}{content}{after}</mrow>"


def _apply_font(command: str, letter: str) -> str:
    """Return a letter in a mathematical font. Unicode has older names for some, such as ℕ."""
    name = f"{_FONTS[command]} {'CAPITAL' if letter.isupper() else 'SMALL'} {letter.upper()}"
    for unicode_name in (f"MATHEMATICAL {name}", name):
        try:
            return lookup(unicode_name)
        except KeyError:
            continue
    return letter
