"""The report at the end of an exam: what failed and how to solve it, the total, and what to study
next.
"""

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from k8sedu.course.practice.score import PASS_MARK, Score, grade_work, percent, points
from k8sedu.course.practice.study import lessons_for
from k8sedu.course.practice.terminal import write_replay
from k8sedu.errors import K8sEduError
from k8sedu.kube.practice.judge import Verdict
from k8sedu.kube.practice.rehearsal import set_up
from k8sedu.kube.practice.served import Work
from k8sedu.kube.practice.sheet import solution_text
from k8sedu.kube.practice.task import GROUPS
from k8sedu.language import Words, language

LEGEND = Words(
    "Each goal earns a share of its task. Breaking a condition that held at the start costs a\n"
    "share, but no task scores below zero.",
    "每达成一个目标，得到这道题的一份分数；破坏一个原本成立的条件，扣掉一份。每道题最低为零分。",
)
POINTS = Words("{:g} of {} points", "{:g} 分（满分 {} 分）")
GROUP = Words("{:3}%  {} (tasks solved: {} of {})", "{:3}%  {}（完成 {} 题，共 {} 题）")
TOTAL = Words("Total: {}", "合计：{}")
SOLUTION = Words("Solution:", "解法：")
REPLAY = Words("Replay: {}", "回放：{}")
NO_REPLAY = Words("The replay could not be saved: {}", "无法保存回放：{}")
RETRY = Words("Try it again: {}", "再做一次：{}")
PASSED = Words("Score: {}%. Pass mark: {}%. You passed.", "得分：{}%。及格线：{}%。你通过了。")
FAILED = Words(
    "Score: {}%. Pass mark: {}%. You did not pass.", "得分：{}%。及格线：{}%。你没有通过。"
)
STUDY = Words(
    "What to study next (`k8sedu lab` opens the lessons):",
    "接下来学什么（用 `k8sedu lab` 打开课程）：",
)
LESSON = Words("Lesson {}, {} (for {})", "第 {} 课：{}（对应 {}）")


def report(works: Mapping[str, Work]) -> Iterator[str]:
    """Grade each task's work, and yield the report piece by piece, because grading takes a while.
    The replays are written to a subfolder of the working folder.
    """
    yield f"\n{LEGEND.in_()}"
    scores = []
    for number, (name, submitted) in enumerate(works.items(), start=1):
        work = submitted._replace(task=set_up(submitted.task, seed=submitted.seed))
        grade = grade_work(work)
        score = Score(name, work.task, grade.credit)
        scores.append(score)
        earned = _format_points([score])
        yield f"\n{number}. {work.task.title.in_()} ({name}): {percent([score])}%, {earned}"
        for share, (check, problem) in zip(grade.shares, grade.verdict.problems, strict=True):
            yield f"{share:>7} {'✗' if problem else '✓'} {(problem or check.name).in_()}"
        yield from (f"{'':7} {note.in_()}" for note in grade.verdict.notes)
        if grade.credit < 1:
            yield textwrap.indent("\n".join(_review_task(name, work, grade.verdict)), "   ")
    yield from _summarize_scores(scores)


def _format_points(scores: Sequence[Score]) -> str:
    max_points = sum(score.task.minutes for score in scores)
    return POINTS.in_().format(round(float(points(scores)), 2), max_points)


def _review_task(name: str, work: Work, verdict: Verdict) -> Iterator[str]:
    """Yield the solution of a task that was not solved, and the ways to look at it again."""
    yield f"\n{SOLUTION.in_()}"
    yield solution_text(work.task, seed=work.seed, clock_ms=work.clock_ms)
    folder = Path(f"practice-exam-{work.seed}")
    try:
        folder.mkdir(exist_ok=True)
        path = write_replay(work.task, verdict, work.seed, str(folder / name))
    except (OSError, K8sEduError) as error:
        yield NO_REPLAY.in_().format(error)
    else:
        yield REPLAY.in_().format(path)
    flag = "" if language() == "en" else f" --language {language()}"
    yield RETRY.in_().format(f"k8sedu practice {name} --seed {work.seed}{flag}")


def _summarize_scores(scores: Sequence[Score]) -> Iterator[str]:
    yield ""
    for group, title in GROUPS.items():
        if members := [score for score in scores if score.task.group == group]:
            solved = sum(score.credit == 1 for score in members)
            yield GROUP.in_().format(percent(members), title.in_(), solved, len(members))
    total = percent(scores)
    outcome = PASSED if total >= PASS_MARK else FAILED
    yield f"\n{TOTAL.in_().format(_format_points(scores))}"
    yield outcome.in_().format(total, PASS_MARK)
    if lessons := lessons_for(scores):
        yield f"\n{STUDY.in_()}"
    for lesson, names in lessons:
        yield "  " + LESSON.in_().format(lesson.number, lesson.title.in_(), ", ".join(names))
