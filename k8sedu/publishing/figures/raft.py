"""Figures of the Raft lessons: roles, an election, a log repair, Figures 7, 8 and 16 of the paper,
and charts of whole runs.

Each run is determined by its seed. Drawings made of shapes exist in both languages, and their text
stays text; matplotlib charts are only in English, because their letters become outlines, and the
Chinese font would depend on the machine.
"""

from functools import cache, partial

from matplotlib.figure import Figure

from k8sedu import raft
from k8sedu.language import Words
from k8sedu.publishing.figures import add_svg_title
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.papers.figures import FIGURE_7, FIGURE_7_TERM
from k8sedu.raft.sim.experiments import fig16
from k8sedu.raft.views import election_cdf, figure_8, log_repair, role_diagram
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.plots.charts import commit_timeline, message_lanes, term_timeline
from k8sedu.stage import film_strip
from k8sedu.stage.animation.document import Document
from k8sedu.stage.plots import charts
from k8sedu.trace import Trace

RANDOMNESS = ("150-151", "150-155", "150-175", "150-200", "150-300")
SPEED = ("12-24", "25-50", "50-100", "100-200", "150-300")
TRIALS = 1_000


@cache
def election() -> Trace:
    """Return a run of five servers in which the leader crashes and a new one is elected."""
    return raft.simulate(size=5, seed=7, duration_ms=1_300, faults=["at 900 crash n5"])


@cache
def busy_run() -> Trace:
    """Return a run of five servers under load, with a crash, a restart and a partition."""
    faults = [
        "at 900 crash n5",
        "at 1300 restart n5",
        "at 1600 partition n1 n2 | n3 n4 n5 until 2200",
    ]
    return raft.simulate(size=5, seed=7, duration_ms=2_600, clients=1, faults=faults)


def roles(language: str) -> str:
    """Draw the role diagram."""
    return role_diagram(language).svg()


def election_strip(language: str) -> str:
    """Draw an election in four pictures."""
    title = Words("A leader fails, a new leader is elected", "旧领导者失联，新领导者当选")
    document = film(election(), title=title, start_ms=899, language=language)
    return film_strip(document, find_key_steps(document), columns=2, language=language)


def takeover_strip(language: str) -> str:
    """Draw the same election in two wide pictures."""
    title = Words(
        "When a leader crashes, the others elect a new one", "领导者崩溃后，其余服务器选出新领导者"
    )
    document = film(election(), title=title, start_ms=899, language=language)
    crash, _, victory, _ = find_key_steps(document)
    return film_strip(document, [crash, victory], columns=2, language=language)


def find_key_steps(document: Document) -> list[int]:
    """Return four steps of the film: the crash, the first vote, the majority, and the new leader's
    first committed entry.
    """
    kinds = ("crash", "grant_vote", "become_leader", "commit")
    steps: list[int] = []
    for kind in kinds:
        start = steps[-1] + 1 if steps else 0
        for step in range(start, len(document.frames)):
            if document.frames[step].kind == kind:
                steps.append(step)
                break
    return steps


def log_repair_of_figure_7(language: str) -> str:
    """Draw Figure 7 with the votes and repaired logs of the model's servers."""
    names = list(FIGURE_7)
    group = Group(names, logs=FIGURE_7, terms=dict.fromkeys(names, FIGURE_7_TERM - 1))
    group.do("timeout leader")
    for name in names[1:]:
        group.do(f"deliver request_vote leader->{name}")
    votes = {message.sender: not message.reject for message in group.messages.values()}
    group.deliver_all()
    return log_repair(
        FIGURE_7, {name: group.terms(name) for name in names}, votes, language=language
    ).svg()


def figure_16() -> str:
    """Draw the model's results over the curves of Figure 16 in the paper, with more randomness in
    the upper half and shorter timeouts in the lower half.
    """
    curves = fig16(
        tuple(dict.fromkeys((*RANDOMNESS, *SPEED))), trials=TRIALS, workers=1, progress=False
    )
    with charts.style():
        figure = Figure(figsize=(9.6, 8.4))
        axes = figure.subplots(2, 1)
    figure.set_layout_engine("constrained", h_pad=0.2, w_pad=0.15)
    for ax, names in zip(axes, (RANDOMNESS, SPEED), strict=True):
        election_cdf([curves[name] for name in names], ax=ax, language="en")
    return charts.svg(figure)


def lanes() -> str:
    """Draw every message of one election."""
    timeout = election().where("election_timeout")[-1].time_ms
    return charts.svg(
        message_lanes(election(), start_ms=timeout - 2, end_ms=timeout + 18, language="en")
    )


FIGURES = {
    "raft-roles.svg": add_svg_title(
        "The roles of a Raft server and all transitions between them", partial(roles, "en")
    ),
    "raft-roles-zh.svg": add_svg_title("Raft 服务器的角色及其转换", partial(roles, "zh")),
    "raft-election.svg": add_svg_title(
        "Five servers elect a new leader after the old one crashed",
        partial(election_strip, "en"),
    ),
    "raft-election-zh.svg": add_svg_title(
        "领导者崩溃后，五台服务器选出新领导者", partial(election_strip, "zh")
    ),
    "raft-takeover.svg": add_svg_title(
        "The leader of five servers crashes, and another server wins the election",
        partial(takeover_strip, "en"),
    ),
    "raft-log-repair.svg": add_svg_title(
        "A new leader repairs every log (Figure 7)", partial(log_repair_of_figure_7, "en")
    ),
    "raft-log-repair-zh.svg": add_svg_title(
        "新领导者修复所有日志（图 7）", partial(log_repair_of_figure_7, "zh")
    ),
    "raft-figure8.svg": add_svg_title(
        "Stored on a majority is not yet committed (Figure 8)",
        lambda: figure_8(language="en").svg(),
    ),
    "raft-figure8-zh.svg": add_svg_title(
        "存到多数，还不等于已提交（图 8）", lambda: figure_8(language="zh").svg()
    ),
    "raft-fig16.svg": add_svg_title(
        "Election times for nine ranges of timeouts, ours and the paper's (Figure 16)", figure_16
    ),
    "raft-term-timeline.svg": add_svg_title(
        "Roles and terms of five servers",
        lambda: charts.svg(term_timeline(busy_run(), language="en")),
    ),
    "raft-message-lanes.svg": add_svg_title("Every message of one election", lanes),
    "raft-commit-timeline.svg": add_svg_title(
        "The commit index of each server",
        lambda: charts.svg(commit_timeline(busy_run(), language="en")),
    ),
}
"""File name → the function that draws it."""
