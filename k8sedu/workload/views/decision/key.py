"""The patterns that tell tasks apart without color, and their key."""

from functools import lru_cache

from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Group, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Key, Pattern
from k8sedu.workload.views.decision.layout import KEY_LINE

PATTERN_HEIGHT = 4
PATTERN_PITCH = 5
SWATCH_WIDTH = 18
_SWATCH_HEIGHT = 13
_SWATCH_TO_TEXT = 4
_ENTRY_PADDING = 16


def draw_pattern(own: str, pattern: Pattern, x: float, bottom: float, wide: float) -> Path:
    """Draw a pattern along the lower edge of a block, where it leaves the name readable."""
    width = 0.9 if pattern == "stripes" else 2
    return Path(own, _trace_pattern(pattern, wide), x=x, y=bottom, stroke="muted", width=width)


@lru_cache(maxsize=256)
def _trace_pattern(pattern: Pattern, width: float) -> str:
    if pattern == "line":
        return f"M1,-2H{format_svg_number(max(width - 1, 1.5))}"
    starts = range(1, max(int(width) - 3, 2), PATTERN_PITCH)
    if pattern == "dots":
        return "".join(f"M{x + 1},-2.5H{x + 2}" for x in starts)
    return "".join(f"M{x},-0.5L{x + 3},-{PATTERN_HEIGHT}" for x in starts)


@lru_cache(maxsize=16)
def draw_key(key: Key, left: float, top: float) -> Group:
    """Draw the lines of a key."""
    parts: list[Shape] = []
    for number, line in enumerate(key):
        x = left
        y = top + KEY_LINE * (number + 0.5) + 1
        for entry in line:
            shape_id = f"key/{entry.text.en}"
            box = x, y - _SWATCH_HEIGHT / 2, SWATCH_WIDTH, _SWATCH_HEIGHT
            edge = "grey" if entry.fill == "paper" else None
            parts.append(Rect(shape_id, *box, r=2, fill=entry.fill, stroke=edge, width=0.8))
            if entry.pattern:
                bottom = y + _SWATCH_HEIGHT / 2
                parts.append(
                    draw_pattern(f"{shape_id}/pattern", entry.pattern, x, bottom, SWATCH_WIDTH)
                )
            text_x = x + SWATCH_WIDTH + _SWATCH_TO_TEXT
            parts.append(muted_text(f"{shape_id}/text", text_x, y, entry.text))
            x += SWATCH_WIDTH + widest(entry.text) + _ENTRY_PADDING
    return Group("key", 0, 0, tuple(parts))
