"""The animation of a sequence diagram, for a page, a slide and a phone."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Any, NamedTuple

from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Legend
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.sequence.sheet import Content, Sheet

TITLE = Words("Who sends what to whom", "谁给谁发了什么")
READING = Words("Time runs downward, but not to scale.", "时间自上而下，但不按比例。")
SHAPES_IN_VIEW = 150
"""How many shapes a full picture has. A notebook opens a long diagram with its key steps."""
ARROW_LEGEND = (
    Legend(Words("a message that has arrived", "已到达的消息"), icon="arrow", role="blue"),
    Legend(Words("a message in flight (dashed)", "在途消息（虚线）"), icon="arrow"),
    Legend(Words("a lost message", "丢失的消息"), icon="cross", role="bad"),
)


class Turn(NamedTuple):
    """A step of the animation, with its role in the story and the topic of its repetitions."""

    time_us: int
    kind: str
    actor: str
    role: Role
    topic: str


class Caption(NamedTuple):
    """What a step says."""

    headline: Words
    sentence: Words


def film_diagram(
    turns: Sequence[Turn],
    parts: frozenset[str],
    *,
    choose_content: Callable[[frozenset[str]], Content],
    narrate: Callable[[int], Caption],
    arrange: Callable[[frozenset[str], frozenset[str]], Document],
    fields: dict[str, Any],
) -> Document:
    """Return the animation of a diagram.

    Args:
        turns: its steps, including an opening and an ending.
        parts: the parts that have rows.
        choose_content: returns these steps with rows for only some of the parts.
        narrate: returns the caption of a step.
        arrange: returns the animation for other parts; see `FramesOnDemand`.
        fields: more fields of the document.
    """
    story = _choose_story(turns)
    key_turns = {point.place for point in story}
    narrate = cache(narrate)
    choose_content = cache(choose_content)

    @cache
    def lay_out(drawn_parts: frozenset[str], form: Form) -> Sheet:
        return Sheet(choose_content(drawn_parts), form, (turns[0].time_us, turns[-1].time_us))

    def draw(form: Form, number: int, drawn_parts: frozenset[str] = parts) -> Frame:
        turn = turns[number]
        headline, sentence = narrate(number)
        scene = lay_out(drawn_parts, form).draw_scene(number, title=headline, caption=sentence)
        return Frame(turn.time_us, turn.kind, turn.actor, scene, is_key=number in key_turns)

    def redraw(staging: Staging, number: int) -> Frame:
        return draw(staging.form, number, parts & staging.parts)

    def draw_slide(point: Point) -> Frame:
        frame = draw(SLIDE, point.place)
        headline, sentence = narrate(point.place)
        caption = choose_slide_caption(
            say("**{h}.** {s}", "**{h}。**{s}", h=headline, s=sentence),
            say("**{h}.**", "**{h}。**", h=headline),
        )
        caption = point._replace(caption=caption).full_caption
        return frame._replace(scene=replace(frame.scene, title="", caption=caption))

    times_us = [turn.time_us for turn in turns]
    return Document(
        title=TITLE,
        frames=FramesOnDemand(
            times_us, partial(draw, PAGE), redraw, objects=SHAPES_IN_VIEW, arrange=arrange
        ),
        phone=FramesOnDemand(times_us, partial(draw, PHONE), objects=SHAPES_IN_VIEW),
        lecture=defer_lecture(TITLE, len(story), lambda: list(map(draw_slide, story))),
        pace="step",
        spotlight=False,
        **fields,
    )


def _choose_story(turns: Sequence[Turn]) -> list[Point]:
    """Return the steps for the slides. They get their captions when they are drawn."""
    points = [Point(0, "opening", TITLE)]
    for number, turn in enumerate(turns[1:-1], start=1):
        points.append(Point(number, turn.role, TITLE, turn.topic))
    return choose_steps([*points, Point(len(turns) - 1, "ending", TITLE)])
