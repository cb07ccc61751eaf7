"""Pictures of Mesos: offers to frameworks, and dominant resource fairness (DRF) as a ledger.

A user's dominant share is the largest fraction that they hold of any one resource. The ledger is a
table of these shares after each task. `user_roles` maps each user to the name of a color.

A run's `play` shows the open offers of each machine, and the frameworks' dominant shares below the
queue. `drf_ledger` shows each DRF decision with the shares as bars, to explain why a user is next.

Left out: the election of a new master, which lesson 1 shows.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from itertools import count
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.language import Words, plural
from k8sedu.mesos.drf import Allocation, Vector, dominant, dominant_shares, fill
from k8sedu.mesos.views.offer_shapes import draw_offers, draw_shares
from k8sedu.stage.animation.document import Document, Frame, Jump
from k8sedu.stage.animation.lecture import halo_box, lecture, picture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import DOCUMENT_FIELDS, chart_in_microseconds, whole_animation
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.captions import caption as workload_caption
from k8sedu.workload.views.film import schedule_film
from k8sedu.workload.views.overlay import add_overlay, expect_run_of
from k8sedu.workload.views.palette import ROLES, choose_job_colors
from k8sedu.workload.views.scene import FONT_SIZE, format_resource_amount

__all__ = [
    "caption",
    "drf_ledger",
    "ledger_film",
    "ledger_scene",
]

if TYPE_CHECKING:
    from matplotlib.axes import Axes

STEP_US = 1_000_000
COLUMN = 140
"""The width of a user's column in the ledger."""
NAMES = 74
"""The width of the names to the left of the bars."""
_LEDGER_WIDTH = 904
HEIGHT = 330.0
ROWS = 8
"""The ledger shows only this many of the latest tasks."""
MAX_BARS = 8
"""The maximum number of users and resources on a slide."""
LARGE = 34.0
"""The font size on a slide."""
BAR_X = 330.0
BAR_W = 650.0


# -- a run -----------------------------------------------------------------------------------------


@whole_animation
@takes(unlisted=DOCUMENT_FIELDS)
def film(
    trace: Trace,
    *,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a Mesos run as a film. `more` is passed to the document.

    Raises:
        ScheduleError: the trace is not a Mesos run, or it has no frames.
    """
    expect_run_of(trace, "mesos", made_by="mesos.simulate")
    title = Words(
        "Mesos: the master offers, frameworks choose", "Mesos：主控提供资源，框架自行选择"
    )
    base_film = schedule_film(
        trace, title=title, language=language, theme=theme, say=caption, **more
    )
    job_roles = choose_job_colors(trace.parameters.jobs, "user")
    user_roles = {job.user: job_roles[name] for name, job in trace.parameters.jobs.items()}
    labels = label_names(user_roles, 84, FONT_SIZE)
    offer_jump = Jump(
        Words("offer", "邀约"),
        tuple(n for n, frame in enumerate(base_film.frames) if frame.kind == "offer"),
    )
    overlaid = add_overlay(
        base_film,
        trace,
        lambda frame: (
            *draw_offers(frame, user_roles, labels),
            *draw_shares(frame, user_roles, labels),
        ),
    )
    return replace(overlaid, jumps=(offer_jump, *base_film.jumps))


def caption(step: Step) -> Words:
    """Return the caption for a step of a Mesos run.

    >>> from k8sedu.trace import Frozen
    >>> caption(Step(0, 0, "rescind", "master", Frozen(framework="ann", agent="m1"), None)).en
    '**The master rescinds the offer of m1:** ann did not answer in time.'
    """
    detail = step.detail
    if step.kind in OFFERS:
        free = ", ".join(
            f"{format_resource_amount(name, amount)} {name}"
            for name, amount in detail.get("resources", {}).items()
        )
        share = f"{100 * detail.share:.0f} %" if "share" in detail else ""
        tasks = ", ".join(detail.get("tasks", ()))
        english, chinese = OFFERS[step.kind]
        values = {
            "framework": detail.framework,
            "agent": detail.agent,
            "free": free,
            "share": share,
            "tasks": tasks,
        }
        return Words(english.format(**values), chinese.format(**values))
    if step.kind in MASTER:
        return MASTER[step.kind]
    return workload_caption(step)


OFFERS = {
    "offer": Words(
        "**{agent} is offered to {framework}:** {free} free. Its share would then be {share}.",
        "**{agent} 提供给 {framework}：** 空闲 {free}。连同它，份额为 {share}。",
    ),
    "accept": Words(
        "**{framework} launches {tasks} on {agent}** and returns the rest.",
        "**{framework} 在 {agent} 上启动 {tasks}，** 其余归还。",
    ),
    "decline": Words(
        "**{framework} declines {agent}:** no queued task can use this agent. The master does not"
        " offer it again for a while.",
        "**{framework} 拒绝 {agent}：** 队列里没有合适的任务。一段时间内不再询问它。",
    ),
    "rescind": Words(
        "**The master rescinds the offer of {agent}:** {framework} did not answer in time.",
        "**收回 {agent} 的邀约：** {framework} 没有及时回答。",
    ),
}
MASTER = {
    "master_down": Words(
        "**The master fails.** Running tasks continue, but there are no new offers.",
        "**主控失效。** 运行中的任务照常运行，只是不再有新的邀约。",
    ),
    "master_elected": Words(
        "**A new master is elected.** Agents and frameworks report their state to it.",
        "**选出新的主控。** Agent 和框架向它报告当前状态。",
    ),
    "end": Words("**The run ends.**", "**运行结束。**"),
}


@chart_in_microseconds
@keep_text_plain()
def share_timeline(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw the frameworks' dominant shares over time. DRF keeps the lines together while all
    frameworks have work.
    """
    from k8sedu.stage.plots import charts  # loads matplotlib, which a film does not need
    from k8sedu.stage.plots.incidents import mark
    from k8sedu.workload.views.incidents import incidents_of

    ax = charts.axes(
        ax,
        title=Words("Mesos: dominant shares over time", "Mesos：主导份额随时间的变化").in_(
            language
        ),
        y=Words("dominant share (%)", "主导份额（%）").in_(language),
        theme=theme,
    )
    # Each sample is a time, with framework name → state.
    samples = [(step.time_us, step.frame.more.frameworks) for step in trace if step.frame]
    with charts.style(theme):
        names = list(samples[0][1] if samples else ())
        max_share = max(
            (framework.share for _, row in samples for framework in row.values()), default=0
        )
        final_percents = [100 * samples[-1][1][name].share for name in names]
        # Keep the names at the ends of the lines 8 % of the highest share apart.
        label_ys = charts.apart(final_percents, gap=8 * max_share or 1)
        for number, name in enumerate(names):
            shade = colour(ROLES[number % len(ROLES)], theme)
            values = [100 * frameworks[name].share for _, frameworks in samples]
            ax.step([time_us for time_us, _ in samples], values, where="post", color=shade)
            ax.text(
                trace.duration_us * 1.01,
                label_ys[number],
                name,
                color=shade,
                va="center",
                fontsize=10,
            )
    charts.time_axis(ax, start_us=0, end_us=trace.duration_us * 1.12)
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


# -- the ledger of DRF -----------------------------------------------------------------------------


def ledger_film(
    capacity: Vector,
    demands: Mapping[str, Vector],
    *,
    first: Sequence[str] = (),
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return an allocation by DRF as a film. Before each task, the dominant shares are compared,
    and the user with the smallest share gets the task.

    Raises:
        FairnessError: see `k8sedu.mesos.drf.fill`.
    """
    steps = fill(capacity, demands, first=first)
    frames = []
    for number in range(len(steps) + 1):
        kind = "give" if number else "start"
        user = steps[number - 1].user if number else ""
        scene = ledger_scene(capacity, demands, steps[:number], is_last=number == len(steps))
        frames.append(Frame(number * STEP_US, kind, user, scene, reached=number))
    title = Words("Dominant resource fairness, task by task", "主导资源公平（DRF），逐个任务")
    fits_on_slide = len(demands) + len(capacity) <= MAX_BARS
    slides = lecture(title, list(_draw_slides(capacity, demands, steps))) if fits_on_slide else None
    return Document(
        title=title,
        frames=tuple(frames),
        pace="step",
        end_us=(len(steps) + 1) * STEP_US,
        language=language,
        theme=theme,
        lecture=slides,
    )


drf_ledger = player_of(ledger_film, "drf_ledger")


@whole_animation
def ledger_of_run(
    trace: Trace, *, language: str | None = None, theme: Literal["auto", "light", "dark"] = "auto"
) -> Document:
    """Return the ledger for a run of the lab, whose parameters are amounts such as "A/cpu"."""
    amounts: dict[str, dict[str, int]] = {}
    for slider, amount in trace.parameters.items():
        owner, resource = slider.split("/")
        amounts.setdefault(owner, {})[resource] = amount
    capacity = amounts.pop("cluster")
    return ledger_film(capacity, amounts, language=language, theme=theme)


def ledger_scene(
    capacity: Vector,
    demands: Mapping[str, Vector],
    steps: Sequence[Allocation],
    *,
    is_last: bool = False,
) -> Scene:
    """Return the ledger after these steps: a row for each task on the left, and bars for the shares
    and the used resources on the right.
    """
    user_roles = {user: ROLES[number % len(ROLES)] for number, user in enumerate(demands)}
    zero_shares = dominant_shares(capacity, demands, dict.fromkeys(demands, 0))
    shares = steps[-1].shares if steps else zero_shares
    shapes = [
        *_draw_rows(demands, steps, user_roles),
        *_draw_bars(capacity, demands, steps, shares, user_roles),
    ]
    return Scene(
        shapes=tuple(shapes),
        caption=_explain_allocation(capacity, demands, steps, is_last=is_last),
        width=_LEDGER_WIDTH,
        height=HEIGHT,
        card_width=0,
    )


def _draw_rows(
    demands: Mapping[str, Vector], steps: Sequence[Allocation], user_roles: Mapping[str, str]
) -> Iterator[Shape]:
    """Yield one row per task: the user who got the task, and the shares of all users after it."""
    columns = {user: 90 + COLUMN * number for number, user in enumerate(demands)}
    yield Label("head/turn", 40, 24, Words("turn", "轮次"), weight=600)
    for user, x in columns.items():
        demand_text = " · ".join(f"{amount} {name}" for name, amount in demands[user].items())
        yield Label(
            f"head/{user}", x + 40, 16, _label_users(demands)[user], label=user, weight=600, size=15
        )
        yield Label(
            f"head/{user}/need",
            x + 40,
            34,
            fit(demand_text, COLUMN - 6, FONT_SIZE),
            size=FONT_SIZE,
            fill="muted",
        )
    yield Line("head/line", 8, 48, 60 + COLUMN * len(demands), 48)
    hidden_rows = max(0, len(steps) - ROWS)
    for number, step in enumerate(steps[hidden_rows:], start=hidden_rows + 1):
        y = 68 + 32 * (number - hidden_rows - 1)
        yield Label(f"row/{number}", 40, y, str(number), fill="muted")
        for user, x in columns.items():
            is_chosen = user == step.user
            if is_chosen:
                yield Rect(
                    f"row/{number}/mark",
                    x,
                    y - 13,
                    80,
                    26,
                    r=6,
                    fill=f"tint:{user_roles[user]}",
                    stroke=user_roles[user],
                )
            text = _format_fraction(step.shares[user])
            yield Label(
                f"row/{number}/{user}",
                x + 40,
                y,
                text,
                weight=600 if is_chosen else 400,
                fill="ink" if is_chosen else "muted",
                layer=1,
            )


def _draw_bars(
    capacity: Vector,
    demands: Mapping[str, Vector],
    steps: Sequence[Allocation],
    shares: Mapping[str, Fraction],
    user_roles: Mapping[str, str],
) -> Iterator[Shape]:
    """Yield the bars on the right: the users' dominant shares, and below them the resources in
    use.
    """
    left = 80.0 + COLUMN * len(demands)
    top = 24.0
    title = Words("dominant shares", "主导份额")
    yield bold_text("shares", left, top, title, size=FONT_SIZE)
    for user, share in shares.items():
        top += 34
        resource, _ = dominant(capacity, demands[user])
        yield from _draw_share_bar(
            user, share, resource, user_roles[user], (left, top), label=_label_users(demands)[user]
        )
    top += 44
    title = Words("cluster resources in use", "集群已用")
    yield bold_text("used", left, top, title)
    for name, total in capacity.items():
        top += 34
        held = {
            user: Fraction(demand.get(name, 0)) * sum(step.user == user for step in steps)
            for user, demand in demands.items()
        }
        parts = [
            (user, amount / Fraction(total), user_roles[user]) for user, amount in held.items()
        ]
        used = steps[-1].used.get(name, Fraction(0)) if steps else Fraction(0)
        yield from _draw_usage_bar(name, parts, f"{_format_fraction(used)}/{total}", left, top)


def _draw_share_bar(
    user: str,
    share: Fraction,
    resource: str,
    role: str,
    position: tuple[float, float],
    *,
    label: str,
) -> Iterator[Shape]:
    """Yield a user's dominant share as a bar that names its resource."""
    left, y = position
    bar_x = left + NAMES
    width = _measure_bar(left)
    yield bold_text(f"share/{user}", left, y, label, label=user, size=FONT_SIZE)
    yield Rect(f"share/{user}/track", bar_x, y - 10, width, 20, r=4, fill="card", stroke="line")
    yield Rect(f"share/{user}/bar", bar_x, y - 10, width * float(share), 20, r=4, fill=role)
    text = _format_fraction(share)
    yield body_text(f"share/{user}/text", bar_x + 6 + width, y, text, size=FONT_SIZE)
    text = fit(resource, width - 12, FONT_SIZE)
    yield body_text(f"share/{user}/of", bar_x + 6, y, text, size=FONT_SIZE, halo="card", layer=1)


def _draw_usage_bar(
    name: str, parts: Sequence[tuple[str, Fraction, str]], text: str, left: float, y: float
) -> Iterator[Shape]:
    """Yield a resource as a bar with a part for each user. `parts` contains the users' names,
    shares and color roles.
    """
    bar_x = left + NAMES
    width = _measure_bar(left)
    title = fit(name, NAMES - 6, FONT_SIZE)
    yield body_text(f"used/{name}", left, y, title, size=FONT_SIZE)
    yield Rect(f"used/{name}/track", bar_x, y - 10, width, 20, r=4, fill="card", stroke="line")
    x = bar_x
    for user, share, role in parts:
        yield Rect(f"used/{name}/{user}", x, y - 10, width * float(share), 20, r=0, fill=role)
        x += width * float(share)
    yield body_text(f"used/{name}/text", bar_x + 6 + width, y, text, size=FONT_SIZE)


def _label_users(demands: Mapping[str, Vector]) -> Labels:
    return label_names(demands, NAMES - 4, FONT_SIZE, weight=600)


def _measure_bar(left: float) -> float:
    """Return the width that remains for a bar between its name and its value."""
    return _LEDGER_WIDTH - left - NAMES - 56


def _format_fraction(value: Fraction) -> str:
    return (
        f"{value.numerator}/{value.denominator}" if value.denominator != 1 else str(value.numerator)
    )


def _explain_allocation(
    capacity: Vector, demands: Mapping[str, Vector], steps: Sequence[Allocation], *, is_last: bool
) -> Words:
    """Return the caption that explains why this user was next."""
    if not steps:
        parts = [(user, *dominant(capacity, demand)) for user, demand in demands.items()]
        shares = "; ".join(
            f"{user}: {_format_fraction(share)} of {name}" for user, name, share in parts
        )
        return Words(
            f"**Dominant share of one task:** {shares}. No user has a task yet.",
            f"**每个任务占其主导资源的份额：** {shares}。目前谁都没有任务。",
        )
    step = steps[-1]
    before = steps[-2].shares if len(steps) > 1 else dict.fromkeys(demands, Fraction(0))
    previous_shares = ", ".join(
        f"{user} {_format_fraction(share)}" for user, share in before.items()
    )
    end_en, end_zh = (" No more tasks fit.", "之后再也放不下任何任务。") if is_last else ("", "")
    return Words(
        f"**{step.user} gets a task:** the shares were {previous_shares}, and among the users whose task"
        f" fits, it had the smallest.{end_en}",
        f"**{step.user} 得到一个任务：** 之前的份额为 {previous_shares}，在放得下的用户中它最少。{end_zh}",
    )


# -- the ledger on a slide and on a phone ----------------------------------------------------------


def _draw_slides(
    capacity: Vector, demands: Mapping[str, Vector], steps: Sequence[Allocation]
) -> Iterator[Frame]:
    """Yield a slide, with only the bars, for each of the tasks that `choose_steps` selects."""
    points = []
    for number in range(len(steps) + 1):
        steps_so_far = steps[:number]
        user = steps[number - 1].user if number else ""
        sentence = Words(
            f"**{user} gets a task:** its share was the smallest.",
            f"**{user} 得到一个任务：** 它的份额最小。",
        )
        if number == len(steps):
            sentence = Words(
                f"**After {plural(number, 'task')}, no more fit.**",
                f"**{number} 个任务之后，再也放不下了。**",
            )
        elif not number:
            sentence = Words("**No user has a task yet.**", "**目前谁都没有任务。**")
        elif not _was_smallest(steps_so_far):
            sentence = Words(
                f"**{user} gets a task:** tasks of users with less do not fit.",
                f"**{user} 得到一个任务：** 份额更小的用户放不下任务。",
            )
        role: Role = "outcome" if number else "opening"
        topic = "smallest" if _was_smallest(steps_so_far) else "fits"
        points.append(Point(number, "ending" if number == len(steps) else role, sentence, topic))
    for point in choose_steps(points):
        steps_so_far = steps[: point.place]
        full_caption = _label_users(demands).rewrite(point.full_caption)
        scene = picture(list(_draw_large_bars(capacity, demands, steps_so_far)), full_caption)
        user = steps_so_far[-1].user if steps_so_far else ""
        yield Frame(
            point.place * STEP_US, "give" if steps_so_far else "start", user, scene, is_key=True
        )


def _was_smallest(steps: Sequence[Allocation]) -> bool:
    """Return whether no share was smaller than that of the user who got the last task."""
    if len(steps) < 2:
        return True
    shares_before = steps[-2].shares
    return shares_before[steps[-1].user] == min(shares_before.values())


def _draw_large_bars(
    capacity: Vector, demands: Mapping[str, Vector], steps: Sequence[Allocation]
) -> Iterator[Shape]:
    """Yield a bar for each user's dominant share, and one for each resource."""
    user_roles = {user: ROLES[number % len(ROLES)] for number, user in enumerate(demands)}
    tasks = {user: sum(step.user == user for step in steps) for user in demands}
    # One row for each user, each resource and each of the two headings.
    pitch = 540 / (len(demands) + len(capacity) + 2)
    row_ys = count(10 + pitch / 2, pitch)
    heading_style: dict[str, Any] = {"size": LARGE, "weight": 600, "anchor": "start"}
    yield Label(
        "shares", BAR_X, next(row_ys), Words("dominant shares", "主导份额"), **heading_style
    )
    shares = dominant_shares(capacity, demands, tasks)
    for (user, share), y in zip(shares.items(), row_ys, strict=False):
        if steps and user == steps[-1].user:
            yield halo_box("halo", (BAR_X, y - 20, BAR_W, 40), user_roles[user])
        yield from _draw_large_bar(
            f"share/{user}",
            _label_users(demands)[user],
            {user_roles[user]: share},
            _format_fraction(share),
            y,
        )
    yield Label(
        "used", BAR_X, next(row_ys), Words("cluster resources in use", "集群已用"), **heading_style
    )
    for (name, total), y in zip(capacity.items(), row_ys, strict=False):
        held = {
            user_roles[user]: Fraction(demands[user].get(name, 0)) * tasks[user] for user in demands
        }
        parts = {color: amount / Fraction(total) for color, amount in held.items()}
        text = f"{_format_fraction(sum(held.values(), Fraction(0)))}/{total}"
        yield from _draw_large_bar(f"used/{name}", name, parts, text, y)


def _draw_large_bar(
    key: str, name: str, parts: Mapping[str, Fraction], text: str, y: float
) -> Iterator[Shape]:
    """Yield a bar between its name and its value. `parts` has a share for each color role."""
    yield body_right(key, BAR_X - 24, y, fit(name, 190, LARGE), size=LARGE)
    yield Rect(f"{key}/track", BAR_X, y - 20, BAR_W, 40, r=0, fill="card", stroke="line")
    x = BAR_X
    for role, share in parts.items():
        yield Rect(f"{key}/{role}", x, y - 20, BAR_W * float(share), 40, r=0, fill=role)
        x += BAR_W * float(share)
    value = fit(text, 170, LARGE)
    yield body_text(f"{key}/text", BAR_X + BAR_W + 24, y, value, size=LARGE)
