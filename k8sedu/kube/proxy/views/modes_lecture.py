"""The same packet in several modes, drawn large enough for the last row of a lecture hall: each
mode has a column, and the answers appear one by one.

Left out: the chains of each mode, which the detailed film shows.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.packet import Walk
from k8sedu.language import Words, inflect, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import halo_box, lecture, part, picture
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.shapes import Label, Rect, Shape

LEFT = 220.0
RIGHT = 1256.0
ROW_CENTERS_Y = (190.0, 332.0, 470.0)
_QUESTION_X = 30
_CARD_MARGIN = 8
_CARD_TOP = 20
_CARD_HEIGHT = 520
_MODE_NAME_Y = 72
_ANSWER_MARGINS = 50
_MAX_ANSWER_WIDTH = 210.0
_ANSWER_HEIGHT = 88
STEP_US = 1_000_000
MODE_TITLES = {"ipvs": "IPVS"}
PROGRAM = Words("a program", "一个程序")
KERNEL = Words("the kernel", "内核")


class Question(NamedTuple):
    """One row of the picture: a question, the answer for each mode, and the modes whose answer
    stands out.
    """

    text: Words
    answer: Callable[[Walk], Words]
    odd: Callable[[Sequence[Walk]], set[str]]
    """Returns the modes whose answer stands out."""
    says: Callable[[Sequence[Walk], set[str]], Words]
    """Returns the caption, given the walks and the modes that stand out."""


def modes_lecture(walks: Sequence[Walk], title: str | Words) -> Document:
    """Return a film for a slide that compares several modes for the same packet, with one answer
    per step.
    """
    modes = plural(len(walks), "mode")
    opening = Words(
        f"**One packet, {modes}:** which checks the fewest rules?",
        f"**一个数据包，{len(walks)} 种模式：**哪种检查的规则最少？",
    )
    captions = [opening, *(question.says(walks, question.odd(walks)) for question in QUESTIONS)]
    return lecture(
        title,
        [
            Frame(
                number * STEP_US,
                "answer",
                "",
                picture(tuple(_draw_comparison(walks, number)), caption),
            )
            for number, caption in enumerate(captions)
        ],
    )


# -- the answers -----------------------------------------------------------------------------------


def _passes_through_kube_proxy(walk: Walk) -> bool:
    return any(step.table == "kube-proxy" for step in walk.steps)


def _describe_visible_source(walk: Walk) -> Words:
    if walk.arrived is None:
        return Words("nothing", "什么也没有")
    return Words("the node", "节点") if walk.is_masqueraded else Words("the client", "客户端")


def _find_cheapest_modes(walks: Sequence[Walk]) -> set[str]:
    min_checks = min(walk.rules_asked for walk in walks)
    return {walk.mode for walk in walks if walk.rules_asked == min_checks}


def _join_mode_names(modes: set[str], walks: Sequence[Walk]) -> Words:
    names = [MODE_TITLES.get(walk.mode, walk.mode) for walk in walks if walk.mode in modes]
    return Words(" and ".join(names), "、".join(names))


def _write_checks_caption(walks: Sequence[Walk], notable_modes: set[str]) -> Words:
    names = _join_mode_names(notable_modes, walks)
    min_checks = min(walk.rules_asked for walk in walks)
    verb = inflect(len(notable_modes), "checks", "check")
    if len(notable_modes) == 1:
        return Words(
            f"**{names.en} {verb} only {plural(min_checks, 'rule')}.** So is it the fastest?",
            f"**{names.zh} 只检查 {min_checks} 条规则。**那么它最快吗？",
        )
    return Words(
        f"**{names.en} {verb} {plural(min_checks, 'rule')}.**",
        f"**{names.zh} 检查 {min_checks} 条规则。**",
    )


def _write_forwarder_caption(walks: Sequence[Walk], notable_modes: set[str]) -> Words:
    if not notable_modes:
        return Words("**The kernel handles it** in every mode.", "**每种模式下都由内核处理。**")
    names = _join_mode_names(notable_modes, walks)
    return Words(
        f"**In {names.en}, a program copies every byte.** That is slow.",
        f"**在 {names.zh} 模式下，每个字节都由程序复制。**这很慢。",
    )


def _write_source_caption(walks: Sequence[Walk], notable_modes: set[str]) -> Words:
    if all(walk.arrived is None for walk in walks):
        return Words(
            "**No Pod gets the packet** in any mode.", "**任何模式下都没有 Pod 收到数据包。**"
        )
    if not notable_modes:
        return Words(
            "**The Pod sees the client IP** in every mode.", "**每种模式下 Pod 都看到客户端 IP。**"
        )
    names = _join_mode_names(notable_modes, walks)
    if all(_passes_through_kube_proxy(walk) for walk in walks if walk.mode in notable_modes):
        return Words(
            f"**In {names.en}, a program copies the bytes** and hides the client IP.",
            f"**在 {names.zh} 模式下，程序复制字节，**Pod 看不到客户端 IP。",
        )
    return Words(
        f"**In {names.en}, the Pod does not see the client IP.**",
        f"**在 {names.zh} 模式下，Pod 看不到客户端 IP。**",
    )


QUESTIONS = (
    Question(
        Words("rules", "规则"),
        lambda walk: Words(str(walk.rules_asked), str(walk.rules_asked)),
        _find_cheapest_modes,
        _write_checks_caption,
    ),
    Question(
        Words("forwards", "转发者"),
        lambda walk: PROGRAM if _passes_through_kube_proxy(walk) else KERNEL,
        lambda walks: {walk.mode for walk in walks if _passes_through_kube_proxy(walk)},
        _write_forwarder_caption,
    ),
    Question(
        Words("Pod sees", "Pod 看到"),
        _describe_visible_source,
        lambda walks: {walk.mode for walk in walks if walk.arrived is None or walk.is_masqueraded},
        _write_source_caption,
    ),
)
"""The rows of the picture from top to bottom."""


# -- the picture -----------------------------------------------------------------------------------


def _draw_comparison(walks: Sequence[Walk], answered_count: int) -> Iterator[Shape]:
    width = (RIGHT - LEFT) / len(walks)
    for column, walk in enumerate(walks):
        x = LEFT + column * width
        card = (x + _CARD_MARGIN, _CARD_TOP, width - 2 * _CARD_MARGIN, _CARD_HEIGHT)
        yield Rect(f"mode/{walk.mode}", *card, r=18, fill="card", stroke="muted", layer=-2)
        name = MODE_TITLES.get(walk.mode, walk.mode)
        yield Label(
            f"mode/{walk.mode}/name", x + width / 2, _MODE_NAME_Y, name, size=36, weight=700
        )
    # Before the first answer, the first row is already there, with question marks.
    for row, question in enumerate(QUESTIONS[: max(answered_count, 1)]):
        yield bold_text(f"row/{row}", _QUESTION_X, ROW_CENTERS_Y[row], question.text, size=30)
        notable_modes = question.odd(walks) if answered_count else set()
        for column, walk in enumerate(walks):
            x = LEFT + (column + 0.5) * width
            is_highlighted = walk.mode in notable_modes
            text = question.answer(walk) if answered_count else Words("?", "？")
            answer_width = min(width - _ANSWER_MARGINS, _MAX_ANSWER_WIDTH)
            if is_highlighted and row == answered_count - 1:
                box = (
                    x - answer_width / 2,
                    ROW_CENTERS_Y[row] - _ANSWER_HEIGHT / 2,
                    answer_width,
                    _ANSWER_HEIGHT,
                )
                yield halo_box(f"halo/{column}", box, "orange")
            yield part(
                f"answer/{row}/{walk.mode}",
                (x, ROW_CENTERS_Y[row]),
                text,
                w=answer_width,
                is_lit=is_highlighted,
            )
