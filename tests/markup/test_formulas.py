import re
from html import unescape
from pathlib import Path

import pytest

from k8sedu.markup import bundles, formulas
from k8sedu.markup.notebook import NotebookError
from k8sedu.markup.notices import collect_notices
from k8sedu.markup.prose import Prose, plain

GOOD = {
    "forward": r"$\eqref{quorum}$",
    "definition": r"$\newcommand{\hb}[2]{#1 \to #2}\DeclareMathOperator{\median}{median}$",
    "macro": r"$\hb{a}{b} \median x$",
    "align": "\\begin{align}\nq &= 3 \\label{quorum} \\\\\nf &= 2 \\tag{*}\n\\end{align}",
    "aligned": "$$\\begin{aligned} a &= b \\\\\n- c &= d \\end{aligned}$$",
    "name": r"$\text{commit_index} = \text{match\_index}$",
    "chinese": r"$\text{任期} = 2$",
    "required": r"$\require{physics}\dv{x}{t}$",
    "decorated": r"$$\boxed{a}\cancel{b}\overbrace{c+d}^n\bbox[yellow]{e}\color{red}\ce{H2O}$$",
    "tables": r"$$\begin{array}{c|c}a&b\\\hline c&d\end{array}\begin{cases}1&x<0\end{cases}$$",
    "long": r"\begin{multline}a+b\\=c\end{multline}\begin{CD}A @>f>> B\end{CD}",
}
BAD = {"command": r"$\nosuch x$", "label": r"$\eqref{nosuch}$", "loop": r"$\def\a{\a}\a$"}


@pytest.fixture(scope="module")
def typeset() -> dict[str, tuple[str, list[str]]]:
    """Each example as a cell of one notebook, with its remarks."""
    cells = {**BAD, **GOOD}
    parts = formulas.typeset([Prose(None, {}).html(text) for text in cells.values()])
    return dict(zip(cells, map(collect_notices, parts), strict=True))


def test_what_jupyter_typesets_is_typeset(typeset: dict[str, tuple[str, list[str]]]) -> None:
    """Each good formula is drawn, although there are bad ones before it."""
    assert {name: typeset[name][1] for name in GOOD} == {name: [] for name in GOOD}
    assert [name for name in GOOD if "<svg" not in typeset[name][0]] == ["definition"]
    assert typeset["aligned"][0].count("<mtr") == 2
    assert plain(typeset["aligned"][0]) == "a=b−c=d"
    assert plain(typeset["name"][0]) == "commit_index=match_index"
    assert plain(typeset["chinese"][0]) == "任期=2"


def test_macros_and_labels_count_in_other_cells(typeset: dict[str, tuple[str, list[str]]]) -> None:
    """A reference links to the number of its equation, even if that comes later."""
    assert plain(typeset["macro"][0]).startswith("a→bmedian")
    assert plain(typeset["forward"][0]) == "(1)"
    assert plain(typeset["align"][0]) == "(1)q=3(*)f=2"
    assert 'href="#mjx-eqn%3Aquorum"' in typeset["forward"][0]
    assert 'id="mjx-eqn:quorum"' in typeset["align"][0]


@pytest.mark.parametrize("name", BAD)
def test_a_mistake_is_named(typeset: dict[str, tuple[str, list[str]]], name: str) -> None:
    """The author learns which formula is wrong, and readers see its source."""
    html, (why,) = typeset[name]
    assert why.startswith(f"the formula {BAD[name]} cannot be read: ")
    assert BAD[name].strip("$") in plain(html)


@pytest.mark.parametrize(
    ("markdown", "expected"),
    [
        ("$a_1 * b_1$ and $c_2 * d$", ["a_1 * b_1", "c_2 * d"]),
        ("$ x $, \\\\(y\\\\) and \\\\[z\\\\]", ["x", "y", "z"]),
        ("$a<b$ and $c>d$", ["a<b", "c>d"]),
        ("| a |\n|---|\n| $|x|$ |", ["|x|"]),
        ("> $$\n> a\n> $$", ["a"]),
        ("- one\n\n  $$\n  a\n  $$", ["a"]),
        ("$a \\text{ if $b$}$", ["a \\text{ if $b$}"]),
        ("```math\nx\n```", ["x"]),
        ("It costs $5, or $10 with $HOME and $PATH.", []),
        ("\\$a\\$ and `$b$`\n\n```sh\necho $c$\n```\n\n    $d$", []),
        ("[1 \\[a\\]](x$y$.html) ![$z$](a.png)", []),
    ],
)
def test_formulas_are_found_and_nothing_else(markdown: str, expected: list[str]) -> None:
    """Markdown does not change a formula, and prices, shell variables and code stay text."""
    html = Prose(None, {}).html(markdown)
    assert [unescape(tex) for _, tex in formulas.MARKED.findall(html)] == expected
    assert not re.search("[\ue000\ue001]", html)
    assert expected or html.count("$") == markdown.count("$")


@pytest.mark.parametrize(
    ("latex", "expected"),
    [
        ("$\\displaystyle x$", "[\\displaystyle x]"),
        ("\\frac12", "[\\frac12]"),
        ("$a$ < $b$", "[a] &lt; [b]"),
        ("So \\begin{align}a\\end{align}", "So [\\begin{align}a\\end{align}]"),
    ],
)
def test_a_latex_output_is_a_formula_or_text_with_formulas(latex: str, expected: str) -> None:
    """SymPy sends one formula, and `Latex` may send sentences."""
    assert formulas.MARKED.sub(r"[\2]", formulas.latex_to_html(latex)) == expected


def test_a_table_has_formulas_but_also_prices() -> None:
    """In an output, only what looks like LaTeX is typeset."""
    html = formulas.mark_output_formulas(
        "<th>$x_1$</th><td>$5 to $9</td><td>$(POD_NAME)-$(ID)</td>"
    )
    assert formulas.MARKED.findall(html) == [("", "x_1")]


def test_only_a_formula_needs_mathjax(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """If MathJax is missing or broken, the message says what to install."""
    monkeypatch.setattr(bundles, "mathjax", lambda: None)
    assert formulas.typeset(["<p>text</p>"]) == ["<p>text</p>"]
    with pytest.raises(NotebookError, match=r"MathJax, .* is not installed: .*sphinx-immaterial"):
        formulas.typeset([formulas.mark_formula("absent")])
    monkeypatch.setattr(bundles, "mathjax", lambda: tmp_path)
    with pytest.raises(NotebookError, match=r"MathJax in .* failed .*, expected MathJax 3"):
        formulas.typeset([formulas.mark_formula("absent")])


@pytest.mark.parametrize(
    ("markdown", "expected"),
    [
        (r"By \eqref{eq:a_b} and \ref{c}", r"By {\eqref{eq:a_b}} and {\ref{c}}"),
        (r"\(n\) of \(2f + 1\), \(\alpha\)", r"{n} of {2f + 1}, {\alpha}"),
        ("so\n\\[\nx^2\n\\]\nholds", "so\n{{x^2}}\nholds"),
        (r"`\eqref{a}` \(see above\) \(1\) \[2\]", None),
        ("\\[1\\] Ongaro \\[a = b\\]\n\\[TODO\\]", None),
    ],
)
def test_latex_needs_no_dollars(markdown: str, expected: str | None) -> None:
    """References and brackets work as in a paper, but escaped brackets around words are text."""

    def braced(_: str, tex: str, *, is_displayed: bool) -> str:
        return "{{" + tex.strip() + "}}" if is_displayed else "{" + tex + "}"

    assert formulas.replace_formulas(markdown, braced) == (expected or markdown)
