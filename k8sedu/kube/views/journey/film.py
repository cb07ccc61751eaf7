"""The animation of a journey: a step for each station that the Pod passes, and then the verdict.

A station is a component on the Pod's way. The small print is the verdict's assumptions and notes,
and the script is the run's faults and commands. Each card comes with the name of the part of the
picture that it belongs to: "fields", "reasons" or "verdict".
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import accumulate

from k8sedu.kube.views.journey.cards import (
    Card,
    Row,
    describe_nodes,
    describe_object,
    explain_rejection,
    explain_step,
    quote_excerpt,
)
from k8sedu.kube.views.journey.description import describe_moment
from k8sedu.kube.views.journey.facts import Facts
from k8sedu.kube.views.journey.machines import find_machines
from k8sedu.kube.views.journey.obstacles import find_obstacle
from k8sedu.kube.views.journey.parts import PARTS
from k8sedu.kube.views.journey.scene import Ending, Fold, Moment, Painter
from k8sedu.kube.views.journey.stations import Route, list_versions, plan_route
from k8sedu.kube.views.journey.verdict import Verdict, write_verdict
from k8sedu.kube.views.script_steps import (
    SCRIPT_STEPS,
    read_script_step,
)
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, LazyFrames, Legend
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.layout.labels import fit_sentence
from k8sedu.stage.layout.script_note import ScriptEvent, describe_script
from k8sedu.stage.layout.sentence_room import choose_slide_caption, fit_caption, fit_headline
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.text_metrics import widest

LEGEND = (
    Legend(Words("acts in this step", "这一步的行动者"), role="orange"),
    Legend(Words("a watch, dashed", "监视（虚线）"), icon="arrow", role="blue"),
    Legend(Words("stops the Pod", "Pod 停在这里"), role="bad"),
)
CAPTION_WIDTH = 1700
"""The room for a caption on a page. Longer ones have their names shortened."""
MAX_CAPTION_WIDTH = 3 * CAPTION_WIDTH
TOO_LONG = Words(
    "The message is too long for this picture; the verdict has all of it.",
    "消息太长，图中放不下；完整内容见结论（verdict）。",
)


def judge_journey(facts: Facts) -> tuple[Route, Verdict]:
    """Return the stations of a journey and the verdict on it."""
    route = plan_route(facts, find_obstacle(facts))
    passed = [station.name for station in route.stations[: route.passed]]
    return route, write_verdict(facts, route.obstacle, passed)


def journey_film(facts: Facts, close_ups: Sequence[str]) -> Document:
    """Return the animation. `close_ups` names the views that open from its stations."""
    route, verdict = judge_journey(facts)
    passed = route.stations[: route.passed]
    station_times_us = [station.time_us or 0 for station in passed]
    # The running maximum keeps the film from going back in time.
    times_us = list(accumulate([*station_times_us, facts.run.duration_us], max))
    cards = [*_list_cards(facts, route), _choose_last_cards(facts, route, verdict)]
    texts = [
        *((station.headline, station.sentence) for station in passed),
        (verdict.headline, verdict.cause),
    ]
    kinds = [*(station.name.partition(" ")[0] for station in passed), "verdict"]
    # The Service's creation gets a record of its own, unless the journey begins with that write.
    has_service = facts.service and facts.service is not facts.root
    service_write = None
    if facts.subject and facts.subject.service and has_service:
        service_write = facts.subject.service[0]

    events = sorted(_list_script(facts), key=lambda event: event.time_us)
    script = describe_script(events, "reasons")
    siblings = {station.trigger.object.name for station in passed if station.trigger}
    create_painter = partial(
        Painter,
        route=route,
        service=service_write,
        ending=Ending(cards[-1], *_fold_small_print(verdict)),
        close_ups=close_ups,
        names=facts.long_names | siblings,
        script=script,
    )

    def draw(form: Form, *, has_verdict: bool = True) -> Iterator[Frame]:
        painter = create_painter(form)
        for number, (title, caption) in enumerate(texts):
            # The small print needs the nodes' room.
            if form is SLIDE and has_verdict and number == len(passed):
                painter = create_painter(form, has_nodes=False)
            time_us = times_us[number]
            next_us = times_us[min(number + 1, len(passed))]
            machines = find_machines(facts, route, number)
            moment = Moment(number, time_us, next_us, cards=cards[number], machines=machines)
            scene = replace(
                painter.draw(moment),
                title=fit_headline(title, facts.long_names),
                caption=_fit_caption(caption, facts),
                description=(
                    *describe_moment(route, moment, service_write, verdict.small_print),
                    *script,
                ),
            )
            if form is SLIDE:
                cause = caption if number == len(passed) else None
                scene = replace(scene, title="", caption=_word_slide(title, cause, facts))
            yield Frame(time_us, kinds[number], facts.name, scene, is_key=True)

    list_frames = cache(lambda form, **options: tuple(draw(form, **options)))

    def redraw(staging: Staging, number: int) -> Frame:
        """Return a step in another form, always with the headline that it has on the page."""
        if staging.form.name == "slide":
            frame: Frame = list_frames(SLIDE, has_verdict="verdict" in staging.parts)[number]
        else:
            frame = list_frames(staging.form)[number]
        title = list_frames(PAGE)[number].scene.title
        return frame._replace(scene=replace(frame.scene, title=title))

    title = facts.say("The journey of {pod}", "{pod} 的旅程")
    return Document(
        title=title,
        # A player then waits until it is shown, so an export does not draw the close-ups.
        frames=FramesOnDemand(times_us, list_frames(PAGE).__getitem__, redraw),
        phone=LazyFrames(len(texts), lambda: draw(PHONE)),
        lecture=lecture(title, list_frames(SLIDE)),
        legend=LEGEND,
        parts=PARTS,
        pace="step",
        spotlight=False,
    )


def _fold_small_print(verdict: Verdict) -> tuple[tuple[Words, ...], Fold | None]:
    """Return the sentences that stay visible, and the assumptions that no cause rests on."""
    count = len(set(verdict.assumptions) - set(verdict.rests_on))
    if not count:
        return verdict.small_print, None
    # Good news must not hide what was not checked.
    unchecked = verdict.unchecked if verdict.outcome == "works" else ()
    visible = replace(verdict, assumptions=(), unchecked=unchecked).small_print
    folded = tuple(sentence for sentence in verdict.small_print if sentence not in visible)
    title = Words(plural(count, "assumption"), f"{count} 项假设")
    if verdict.rests_on:
        title = Words(plural(count, "other assumption"), f"另有 {count} 项假设")
    return visible, Fold(title, folded)


def _list_script(facts: Facts) -> Iterator[ScriptEvent]:
    """Yield the faults and commands. What `apply` sends is shown at the first station."""
    script = facts.run.script
    for record in script:
        # The behavior of an image leaves no step in the run.
        if record.kind == "image" and record.has_run:
            text = name_outcome(record) if record.is_futile else f"“{record.text}”"
            yield ScriptEvent(record.time_us, record.kind, text)
    for step in facts.run:
        if step.kind not in SCRIPT_STEPS:
            continue
        line = read_script_step(script, step)
        if line.arguments.get("verb") == "apply":
            continue
        if step.kind == "fault" or line.futile_line:
            yield ScriptEvent(step.time_us, line.topic, line.label)
        else:
            yield ScriptEvent(step.time_us, line.topic, f"“{line.label.en.splitlines()[0]}”")


def _fit_caption(caption: Words, facts: Facts) -> Words:
    """A message of the API server or of a probe can have any length."""
    caption = fit_sentence(caption, facts.long_names, CAPTION_WIDTH)
    return caption if widest(caption) <= MAX_CAPTION_WIDTH else TOO_LONG


def _word_slide(title: Words, cause: Words | None, facts: Facts) -> Words:
    """Return the single text of a slide: the headline, and for the verdict also its cause."""
    headline = say("**{x}.**", "**{x}。**", x=title)
    wordings = [headline]
    if cause:
        wordings[:0] = join_with_commas((headline, cause), as_bilingual(" ")), cause
    fitted = (fit_caption(wording, facts.long_names, SLIDE) for wording in wordings)
    return choose_slide_caption(*fitted, lines=2)


def _list_cards(facts: Facts, route: Route) -> Iterator[tuple[tuple[str, Card], ...]]:
    """Yield the two cards of each passed station. From the EndpointSlice on, the first card keeps
    showing the Pod.
    """
    current = None
    for station in route.stations[: route.passed]:
        before = current
        if station.write and station.write.object.kind != "EndpointSlice":
            current = station.write
        assert current is not None  # the first station has written
        yield (
            ("fields", describe_object(facts, current, before)),
            ("reasons", explain_step(facts, station)),
        )


def _choose_last_cards(
    facts: Facts, route: Route, verdict: Verdict
) -> tuple[tuple[str, Card], ...]:
    """The user's own lines come first. The remaining room shows the nodes, or else the object."""
    cards = [("verdict", quote_excerpt(excerpt)) for excerpt in verdict.evidence if excerpt.lines]
    if verdict.log:
        title = say("The end of the log of {x}", "{x} 的日志结尾", x=verdict.container)
        cards.append(
            ("verdict", Card(title, tuple(Row("", line, wraps=True) for line in verdict.log)))
        )
    if verdict.stopped_at == "scheduler" and facts.attempts and facts.attempts[-1].repeats:
        cards.append(("reasons", describe_nodes(facts)))
    if facts.rejection:
        cards += [("reasons", card) for card in explain_rejection(facts, facts.rejection)]
    else:
        last = list_versions(facts.lineage[-1])[-1]
        # Compared with itself, the object has no field that is marked as new.
        cards.append(("fields", describe_object(facts, last, last)))
    if route.obstacle is None and facts.pod:
        cards.append(("reasons", explain_step(facts, route.stations[-1])))
    return tuple(cards[:2])
