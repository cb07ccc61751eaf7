"""Printed text as HTML: the last state of a progress bar, ANSI colors, and aligned columns.

A color becomes the one with the nearest hue in the page's palette, so that it is readable in both
themes.

Left out: backgrounds, and cursor movements other than back and up.
"""

import colorsys
import re
from html import escape
from itertools import groupby, islice

CONTROL = re.compile(
    r"(\x1b\[[0-?]*[ -/]*[@-~]"  # a style or a cursor movement, such as ESC[32m
    r"|\x1b\][^\a\x1b\n]*(?:\a|\x1b\\)"  # a window title or a hyperlink
    r"|\x1b\(."  # the choice of a character set
    r"|[\0-\x08\n-\x1f])"
)
"""Matches an escape sequence, or a control character other than a tab."""

HUES = ("red", "yellow", "green", "cyan", "blue", "magenta")
COLORS = ("", "red", "green", "yellow", "blue", "magenta", "cyan", "")
"""The eight basic colors. Black and white both become the color of ordinary text."""

EMPHASIS = {1: "bold", 3: "italic", 4: "underline"}
END_OF_EMPHASIS = {22: "bold", 23: "italic", 24: "underline"}
COLUMN_GAP = re.compile(r"\S(?: {2,}|\t+| ?[|│┃] )\S")
"""Matches the border between two cells: several spaces, tabs, or a vertical bar."""
WIDEST_TABLE = 300
"""Number of characters beyond which wrapped lines are easier to read than tiny ones."""

type Line = list[tuple[str, frozenset[str]]]
"""Pieces of text, each with its styles."""


def html_of(text: str) -> str:
    r"""Return what remains on the screen after the text has been printed.

    >>> html_of("1%\r\x1b[32mdone")
    '<pre class="text"><span class="ansi-green">done</span></pre>'
    """
    lines = _emulate_screen(text)
    plain_text = "\n".join("".join(piece for piece, _ in line) for line in lines)
    html = "\n".join(map(_format_line, lines))
    return f'<pre class="text"{column_attributes(plain_text)}>{html}</pre>'


def column_attributes(text: str) -> str:
    """Return the attributes of a `<pre>` whose lines must not wrap, if the text is a table."""
    lines = text.splitlines()
    row_lengths = [len(line) for line in lines if len(COLUMN_GAP.findall(line)) > 1]
    # A long sentence next to a small table must still wrap.
    is_table = len(row_lengths) > 1 and max(map(len, lines)) <= min(
        1.5 * max(row_lengths), WIDEST_TABLE
    )
    return ' data-columns tabindex="0"' if is_table else ""


def _emulate_screen(text: str) -> list[Line]:
    """Apply the control characters in a text, and return the lines that remain on the screen."""
    lines: list[Line] = [[]]
    styles: frozenset[str] = frozenset()
    row = 0
    is_at_start = True
    for piece in filter(None, CONTROL.split(text)):
        line = lines[row]
        if not CONTROL.match(piece):
            if is_at_start:
                # Unlike on a real terminal, new text replaces the whole line.
                line.clear()
            line.append((piece, styles))
            is_at_start = False
        elif piece in {"\n", "\r", "\x1b[G", "\x1b[1G"}:
            # Go to the first column.
            row += 1 if piece == "\n" else 0
            is_at_start = True
            if row == len(lines):
                lines.append([])
        elif piece == "\b" and line:
            _erase_last_character(line)
        elif piece == "\x1b[2K" or (is_at_start and piece in {"\x1b[K", "\x1b[0K"}):
            # Erase the line, or everything after the cursor.
            line.clear()
        elif cursor_up := re.fullmatch(r"\x1b\[(\d{0,4})[AF]", piece):
            row = max(0, row - int(cursor_up[1] or 1))
        elif re.fullmatch(r"\x1b\[\d{0,3}(;\d{0,3})*m", piece):
            styles = _apply_style_codes(piece, styles)
    return lines


def _erase_last_character(line: Line) -> None:
    piece, styles = line.pop()
    if len(piece) > 1:
        line.append((piece[:-1], styles))


def _apply_style_codes(sequence: str, styles: frozenset[str]) -> frozenset[str]:
    """Return the styles after a sequence such as `ESC[1;32m` (bold and green)."""
    codes = (int(code or 0) for code in sequence[2:-1].split(";"))
    for code in codes:
        if code == 0:
            styles = frozenset()
        elif code in EMPHASIS:
            styles |= {EMPHASIS[code]}
        elif code in END_OF_EMPHASIS:
            styles -= {END_OF_EMPHASIS[code]}
        elif code in {38, 48}:  # text or background: either 5 and an index, or 2 and RGB
            value_count = 1 if next(codes, 0) == 5 else 3
            color = _find_nearest_color(list(islice(codes, value_count)))
            if code == 38:
                styles = styles.difference(HUES) | {color}
        elif code // 10 in {3, 9}:
            # 30-37 are the basic colors and 90-97 their bright forms. 39, the default, is white.
            styles = styles.difference(HUES) | {COLORS[min(code % 10, 7)]}
    return styles - {""}


def _find_nearest_color(values: list[int]) -> str:
    """Return the name for RGB values, or for an index into the 256 colors; nothing for gray."""
    if len(values) == 1 and values[0] < 16:
        return COLORS[values[0] % 8]
    if len(values) == 1 and values[0] < 232:  # a cube of 6 × 6 × 6 colors, followed by grays
        values = [(values[0] - 16) // step % 6 for step in (36, 6, 1)]
    if len(values) != 3:
        return ""
    hue, saturation, _ = colorsys.rgb_to_hsv(*values)
    return HUES[round(hue * 6) % 6] if saturation > 0.2 else ""


def _format_line(line: Line) -> str:
    html = ""
    for styles, pieces in groupby(line, key=lambda piece: piece[1]):
        text = escape("".join(piece for piece, _ in pieces))
        names = " ".join(f"ansi-{name}" for name in sorted(styles))
        html += f'<span class="{names}">{text}</span>' if names else text
    return html
