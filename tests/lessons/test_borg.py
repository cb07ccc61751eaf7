"""The tasks of the lesson on Borg reject wrong answers and accept other right ones."""

import re

import pytest
from support.picture_laws import said, shown

from k8sedu.borg.master.polling import PollingError
from k8sedu.puzzles.measures import ForbiddenLineError


def submit(lab: str, priority: int) -> str:
    """Return code that submits a job with this priority."""
    return f'{lab}.press("priority", value="{priority}"); {lab}.press("submit")'


@pytest.mark.parametrize(
    "code", ['cell.press("kill_scheduler")', 'cell.click("machine/m2", "crash")']
)
def test_only_the_master_counts(attempt, code):
    """Neither the scheduler nor a machine is the master."""
    outcome = attempt("master", code)
    assert (outcome.is_done, outcome.case) == (False, "")


def test_the_master_can_be_stopped_from_its_menu(attempt):
    """A click on the elected replica does the same as the button."""
    code = 'cell.click("replica/" + cell.trace.where("master_ready")[0].actor, "crash")'
    outcome = attempt("master", code)
    assert outcome.is_done
    assert "kept running" in outcome.reply


@pytest.mark.parametrize(
    ("code", "case"),
    [
        (submit("small", 110), "waits"),
        ('small.press("cores", value=1); ' + submit("small", 200), "smaller"),
    ],
    ids=["batch", "a smaller task"],
)
def test_the_job_must_run_at_its_full_size(attempt, code, case):
    """A batch priority finds no machine, and shrinking the task avoids the question."""
    outcome = attempt("small-task", code)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_reply_names_the_machine_of_this_run(attempt):
    """Monitoring priority works, too."""
    outcome = attempt("small-task", submit("small", 400))
    assert outcome.is_done
    assert f"on {outcome.names['small'].trace[-1].frame.tasks['mine-1/0'].machine}" in outcome.reply


@pytest.mark.parametrize("priority", [200, 110])
def test_production_and_batch_cannot_preempt_production(attempt, priority):
    """The job stays pending."""
    outcome = attempt("busy-task", submit("busy", priority))
    assert (outcome.is_done, outcome.case) == (False, "waits")


def test_a_second_job_may_be_the_one_that_preempts(attempt):
    """A pending first attempt does not spoil the task."""
    assert attempt("busy-task", f"{submit('busy', 200)}; {submit('busy', 400)}").is_done


@pytest.mark.parametrize(
    ("count", "expected"),
    [("6", (False, "")), ("8", (False, "more")), ("-(-620 // 100)", (True, ""))],
)
def test_the_number_of_shards_is_the_smallest_that_is_enough(attempt, count, expected):
    """The check measures a round with this number and with one fewer."""
    outcome = attempt("shards-task", f"shards = {count}")
    assert (outcome.is_done, outcome.case) == expected


PIECE = "cpu=2 memory=4Gi duration=10s"
ALL_AT_ONCE = f"at 3s submit a tasks=18 {PIECE}"
RIGHT_PLANS = [
    f"at 3s submit a tasks=9 {PIECE}; at 36s submit b tasks=9 {PIECE}",
    f"at 3s submit a tasks=9 {PIECE}; at 21s submit b tasks=9 {PIECE}",
    f"{ALL_AT_ONCE}; at 8s margin 300%; at 30s margin 0%",
    f"{ALL_AT_ONCE}; at 19s cancel a; at 40s submit b tasks=9 {PIECE}",
]
WRONG_PLANS = {
    f"at 3s submit a tasks=6 {PIECE}": "submit more",
    ALL_AT_ONCE: "At 20 s, m. ran out of memory",
    f"at 3s margin 300%; at 3s submit a tasks=18 {PIECE}": "Unfinished tasks: . still",
    f"at 20s submit a tasks=18 {PIECE}": "Unfinished tasks: . still running",
    f"{ALL_AT_ONCE}; at 19s cancel a": "9 canceled",
    f"{ALL_AT_ONCE} usage=1%": "do not count, and that rules out 18",
    "at 3s submit a tasks=18 cpu=2 memory=4Gi duration=1s": "do not count, and that rules out 18",
    f"{ALL_AT_ONCE} priority=400": "web/2 had to keep running",
    f"{ALL_AT_ONCE}; at 4s cancel web": "web/2 had to keep running",
}


@pytest.mark.parametrize("script", RIGHT_PLANS[1:])
def test_the_sale_needs_borrowing_at_the_right_time(attempt, script):
    """Timing, the margin and canceling all work."""
    assert attempt("sale-task", typed=[script]).is_done


@pytest.mark.parametrize("script", WRONG_PLANS)
def test_a_failed_sale_gives_its_reason(attempt, script):
    """Lighter tasks, or a closed shop, are no answers."""
    outcome = attempt("sale-task", typed=[script])
    assert not outcome.is_done
    assert re.search(WRONG_PLANS[script], outcome.reply), outcome.reply


def test_a_failed_sale_stops_at_the_kill_that_it_names(attempt):
    """Nine tasks also miss the goal of 18, but that shows only when the trial ends."""
    sale = attempt.run("sale")
    sale.type(f"at 12s submit a tasks=9 {PIECE}")
    sale.press("test")
    (victim,) = re.findall(r"killed (a/\d)", sale.verdict.text.en)
    texts = said(sale.film.frames[sale.step])
    assert any(victim in text and "killed at 20.0 s" in text for text in texts.values())
    assert (texts["chart/period/0/heading"], texts["chart/end"]) == ("web at 100%", "60.0 s")
    assert not any(re.search(r"/shortage/0/\d", own) for own in texts)  # no note needs two lines


def test_each_submission_rests_on_the_usage_in_the_reports_color(attempt):
    """The third job finds no room. Its decision is still there for a reader who steps back."""
    sale = attempt.run("sale")
    for pending in ("0", "3", "9"):
        sale.press("submit")
        frame = sale.film.frames[sale.step]
        assert "chart/now" in shown(frame)
        assert said(frame)["queue/count"] == pending
    refusal = next(f for f in sale.film.frames[: sale.step] if f.kind == "refuse")
    for shapes in (shown(frame), shown(refusal)):
        blocks = [own for own in shapes if re.fullmatch(r".*/(cpu|memory)/report[^/]*/\d", own)]
        assert {shapes[own].fill for own in blocks} == {"tint:purple"}


def test_the_sale_cannot_be_called_off(attempt):
    """Its lines stay, and no other line may change the usage."""
    sale = attempt.run("sale")
    script = [line.text for line in sale.trace.script]
    sale.press("remove_line", value=1)
    with pytest.raises(ForbiddenLineError):
        sale.type("usage web 25%")
    assert [line.text for line in sale.trace.script] == script


def test_trying_again_returns_to_the_time_before_the_sale(attempt):
    """The failed trial has stopped at 20 s, when it is too late to borrow."""
    sale = attempt.run("sale")
    sale.resume([])  # as a notebook does when it shows the lab
    sale.type(ALL_AT_ONCE)
    sale.press("test")
    sale.start_afresh()
    assert not sale.design.lines
    assert 2_000_000 < sale.now_us <= 3_000_000


@pytest.mark.parametrize("seed_count", [1, pytest.param(100, marks=pytest.mark.nightly)])
def test_the_sale_has_a_margin(attempt, seed_count):
    """Other seeds give the same verdicts."""
    attempt.run("sale")
    for script in (*RIGHT_PLANS, *WRONG_PLANS):
        verdicts = (
            attempt.names["sale_day"].judge(script, seed=seed) for seed in range(2, seed_count + 2)
        )
        surprises = sum(verdict.is_solved != (script in RIGHT_PLANS) for verdict in verdicts)
        assert surprises <= seed_count // 100, script


def test_the_opening_names_the_usage_of_its_run(attempt):
    """The reservation follows from the job's usage."""
    attempt.run("lend")
    estimates = attempt.names["sharing"][-1].frame.more.estimates
    web = estimates["web/0"]
    assert (web.usage["cpu"], web.reservation["cpu"]) == (2_000, 2_500)
    assert web.usage["cpu"] + estimates["report/0"].usage["cpu"] <= 8_000


def test_the_notes_rank_the_machines_like_their_scores(attempt):
    """The walkthrough shows the reasons in place of the numbers."""
    attempt.run("spread")
    verdicts = attempt.names["spread"].where("place")[1].frame.verdicts.machines
    scores = {name: score for name, (_, score) in verdicts.items()}
    assert scores["m1"] < scores["m2"] < scores["m3"] == scores["m4"]


CLAIMS = {
    "gap": {
        "three machines": "CPU: 8 cores; m3",
        "sales report": "report/0 needs 5 cores",
        "only 3 cores left": "machine/m1/verdict=needs 5 cores, 3 free",
    },
    "lend": {"plus a safety margin": "safety margin; 5.5 unreserved", "borrows 2": "report/0"},
    "decision": {
        "You add": "pill/text=db/0 needs 3 cores, ssd=yes; machine/m3/cpu/report/2/name=report/2",
        "on which machine": "pill/text=db/0 needs 3 cores, ssd=yes; in use",
        "rules out": "no SSD; in use",
        "m3 has an SSD": "would have to stop; machine/m3/cpu/report/2/name=report/2",
        "gives its place": "machine/m3/cpu/db/0/name=db/0",
        "not forgotten": "queue/count=1; queue/preempted/count=1",
    },
    "packed": {
        "beside the first": "machine/m1/cpu/web/0/name=web/0; machine/m1/cpu/web/1/name=web/1",
        "restarts them": "machine/m1/verdict=crashed; nothing is pending",
    },
    "borgmaster": {
        "You send your job": "submit report; logged: job report",
        "finds your task pending": "state: 1 task pending",
        "starts nothing itself": "put report/0 on m1",
        "to start the task": "logged: report/0 on m1; start report/0; report/0 starts",
        "never report unasked": "poll; full state",
    },
    "less-situation": {
        "polls some of the Borglets": "link shards; poll",
        "only what has changed": "changes: 2 lines",
    },
    "spread": {
        "Start again": "machine/m1/cpu/web/0/name=web/0; machine/m2/attribute/rack=a",
        "stays online": "machine/m2/verdict=crashed; machine/m3/cpu/web/1/name=web/1",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_the_task_starts_only_with_its_sentence(attempt):
    """The two forwarded lines are those of the new task and its machine."""
    frames = [frame for frame in attempt.run("borgmaster").film.frames if frame.is_key]
    first = next(frame for frame in frames if "report/0 starts" in said(frame).values())
    assert "to start the task" in first.scene.caption.en
    shards = attempt.names["tour"].where("poll")[-1].detail.shards.values()
    assert [shard["passed_lines"] for shard in shards if shard["passed_on"]] == [2]


@pytest.mark.parametrize("step", ["decision", "bob-situation"])
def test_no_picture_says_in_advance_that_users_take_turns(attempt, step):
    """That is the answer to the question about Bob."""
    labels = (text for frame in attempt.run(step).film.frames for text in said(frame).values())
    assert "turns" not in " ".join(labels)


def test_the_sketch_shows_when_bob_is_served(attempt):
    """He comes second if users take turns, and last in the order of arrival."""
    names = re.findall(">(Ann|Bob)<", attempt.run("bob-run").svg())
    assert [place for place, name in enumerate(names) if name == "Bob"] == [1, 19]


@pytest.mark.parametrize("seed", [2, 3])
def test_the_experiment_has_a_wait_for_each_priority(attempt, seed):
    """The text suggests other seeds."""
    table = attempt.run("experiment-run", "seed=1", f"seed={seed}")
    assert list(table.columns) == ["preemption=False", "preemption=True"]
    assert table.notna().all(axis=None)


def test_a_fraction_of_a_shard_is_named(attempt):
    """620 / 100 is a natural first attempt."""
    with pytest.raises(PollingError, match=r"shards is 6\.2, expected a whole number"):
        attempt.run("shards-cell", "shards = 1", "shards = 6.2")
