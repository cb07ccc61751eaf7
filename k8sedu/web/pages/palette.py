"""The colors of decks and pages as CSS variables: the colors of the stage, and syntax colors
that are readable on light and dark pages.

Syntax colors come from the palette, too. They are mixed with the text color until their contrast
is 4.5 : 1.

Left out: custom colors.
"""

from k8sedu.stage.scenes.theme import PALETTE, PAPER, Theme, readable

CODE = {
    "keyword": "blue",
    "text": "green",
    "number": "vermillion",
    "name": "purple",
    "yellow": "orange",
    "cyan": "sky",
}
"""Kind of syntax element, or one of the remaining ANSI colors → its color in the palette."""


def variables(theme: Theme) -> str:
    """Return the `:root` rule of a page's style sheet."""
    paper = PAPER[theme]
    lines = [f"--{name}: {value}" for name, value in paper.items()]
    lines += [f"--code-{name}: {readable(PALETTE[role], theme)}" for name, role in CODE.items()]
    lines += [
        f"--accent: {PALETTE['blue' if theme == 'light' else 'sky']}",
        f"color-scheme: {theme}",
    ]
    return f":root {{ {'; '.join(lines)} }}"
