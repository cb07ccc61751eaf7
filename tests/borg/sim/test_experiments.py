import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from k8sedu.borg.cluster_state.jobs import BorgJob
from k8sedu.borg.findings import Compaction
from k8sedu.borg.sim.experiments import (
    FULL,
    CompactionError,
    bucketing,
    cells,
    compact,
    compaction,
    format_compaction_table,
    format_results_as_json,
    format_switches_table,
    segregation,
    switches,
)
from k8sedu.borg.sim.experiments.packing import Policy, fits, pack
from k8sedu.borg.synthetic import Assumptions, make_cell
from k8sedu.sim.seeds import stream
from k8sedu.workload import Machine, Resources

SMALL = Assumptions(machines=40, jobs=80, tasks=320)


def by_name(found: list[Compaction]) -> dict[str, int]:
    return {each.name: sum(each.needed) for each in found}


@pytest.mark.parametrize("seed", range(2))
def test_the_cell_has_the_proportions_of_the_paper(seed: int) -> None:
    """Section 2.1 gives prod's shares of the limits and of the usage, for CPU and for memory."""
    made = make_cell(stream(seed, "cell"))
    limits = {job.name: job.limit for job in made.jobs}
    shares = []
    for amounts in (limits, made.usage()):
        for row in range(2):
            totals = {job: amounts[job.name][row] * job.tasks for job in made.jobs}
            shares.append(sum(totals[job] for job in totals if job.is_prod) / sum(totals.values()))
    assert shares == pytest.approx([0.70, 0.55, 0.60, 0.85], abs=0.01)


@pytest.mark.parametrize(
    ("priority", "used", "placed"), [(110, 2_400, 2), (110, 2_401, 1), (200, 0, 1)]
)
def test_only_non_prod_is_packed_into_what_prod_leaves(
    priority: int, used: int, placed: int
) -> None:
    """A prod task whose limit fills the machine reserves its usage and a quarter more."""
    jobs = [
        BorgJob("web", "ann", Resources(4_000), priority=250),
        BorgJob("other", "bob", Resources(1_000), priority=priority),
    ]
    packed = pack([Machine("m1", Resources(4_000))], jobs, seed=0, usage={"web": Resources(used)})
    assert len(packed.result.placed) == placed


def test_a_share_must_leave_something_for_both_kinds() -> None:
    """A percentage in place of a share is named."""
    with pytest.raises(ValueError, match=r"prod_limits=\(70, 55\)"):
        make_cell(stream(0, "cell"), SMALL._replace(prod_limits=(70, 55)))


def test_walls_small_cells_and_rounded_sizes_cost_machines() -> None:
    """Separating prod from non-prod, dividing jobs among five cells, and rounding sizes up to
    powers of two all need more machines.
    """
    apart = by_name(segregation(trials=2, seed=0, assumptions=SMALL))
    dealt = by_name(cells((5,), trials=2, seed=0, assumptions=SMALL))
    rounded = by_name(bucketing(trials=1, seed=0, assumptions=SMALL))
    assert apart["segregated"] > apart["shared"]
    assert dealt["5 cells"] > dealt["1 cell"]
    assert rounded["powers of two"] > rounded["as requested"]


def test_every_switch_saves_examinations() -> None:
    """In the first pass, classes and randomization reduce the examinations, and in later ones
    caching does, too; only randomization affects the packing.
    """
    found = {
        each.name: each
        for each in switches(
            seed=0, passes=2, enough=8, assumptions=FULL._replace(machines=40, jobs=40, tasks=320)
        )
    }
    off, on = found["all off"], found["all on"]
    assert found["only equivalence classes"].scratch < off.scratch
    assert found["only relaxed randomization"].scratch < off.scratch
    assert found["only score caching"].scratch == off.scratch
    assert found["only score caching"].online < off.online
    assert on.scratch * 10 < off.scratch
    assert on.online < min(
        found[f"without {idea}"].online for idea in ("score caching", "equivalence classes")
    )
    for same in ("only score caching", "only equivalence classes", "without relaxed randomization"):
        assert (found[same].placed, found[same].cpu_percent) == (off.placed, off.cpu_percent)
    assert on.cpu_percent >= 0.9 * off.cpu_percent
    assert "all on" in format_switches_table(list(found.values()))


@pytest.mark.parametrize("seed", range(3))
def test_the_shortcuts_agree_with_packing_everything(seed: int) -> None:
    """Neither the bound on capacity nor the early end changes whether a workload fits."""
    cell = make_cell(
        stream(seed, "cell"), Assumptions(machines=12, jobs=12, tasks=48, picky_share=0)
    )
    answers = set()
    for jobs in (cell.jobs, [job for job in cell.jobs if job.is_prod]):
        for count in range(1, 13):
            settings = {"seed": seed, "policy": Policy(), "usage": cell.usage()}
            is_placed = not pack(cell.machines[:count], jobs, **settings).result.refused
            assert fits(cell.machines[:count], jobs, **settings) == is_placed
            answers.add(is_placed)
    assert answers == {True, False}


@pytest.mark.parametrize("giants", [1, 2])
def test_one_task_in_500_may_be_larger_than_the_cell(giants: int) -> None:
    """The tasks that may stay pending do not count toward the capacity that a workload needs."""
    jobs = [
        BorgJob("small", "ann", Resources(1), tasks=500),
        BorgJob("giant", "bob", Resources(9_000), tasks=giants),
    ]
    assert fits([Machine("m1", Resources(500))], jobs, seed=0, policy=Policy()) == (giants == 1)


def test_without_reclamation_usage_does_not_matter() -> None:
    """The control needs as many machines as tasks that use their whole limits."""
    idle = Assumptions(machines=16, jobs=24, tasks=80, used=0.2)
    control = segregation(trials=1, assumptions=idle, reclamation=False)
    assert control == segregation(trials=1, assumptions=idle._replace(used=10))
    assert control[0].p90 > segregation(trials=1, assumptions=idle)[0].p90


def test_a_trial_ends_where_it_no_longer_fits() -> None:
    """The resulting number of machines is sufficient, and one less is not."""
    made = make_cell(stream(3, "cell"), SMALL)
    needed = compact(made.machines, made.jobs, seed=3)
    order = list(made.machines)
    stream(3, "order").shuffle(order)
    soft = [
        job._replace(hard=(), soft=job.hard) if 2 * job.tasks > len(order) else job
        for job in made.jobs
    ]
    assert fits(order[:needed], soft, seed=3, policy=Policy())
    assert not fits(order[: needed - 1], soft, seed=3, policy=Policy())


def test_it_does_not_matter_who_computes() -> None:
    """The results are the same from this process and from an executor."""
    tiny = SMALL._replace(machines=20, jobs=30, tasks=100)
    with ThreadPoolExecutor(2) as pool:
        spread = segregation(trials=2, seed=5, assumptions=tiny, executor=pool)
    assert spread == segregation(trials=2, seed=5, assumptions=tiny)


def test_results_are_told_with_their_assumptions() -> None:
    """The JSON contains every assumption, every trial and the 90th percentile; the table has the
    error bars.
    """
    found = [Compaction("hybrid", 100, (61, 60, 70))]
    told = json.loads(format_results_as_json("compaction", found, seed=1, assumptions=SMALL))
    assert told["results"][0] == {
        "name": "hybrid",
        "original": 100,
        "needed": [61, 60, 70],
        "p90": 70,
    }
    assert told["assumptions"]["machines"] == 40
    assert format_compaction_table(found).splitlines()[1].split() == [
        "hybrid",
        "70",
        "60",
        "70",
        "70.0",
        "%",
    ]


def test_what_fits_nowhere_is_told() -> None:
    """If a task is larger than every machine, the experiment ends with an error."""
    made = make_cell(stream(3, "cell"), SMALL._replace(machines=3, jobs=2, tasks=4))
    giant = made.jobs[0]._replace(limit=made.jobs[0].limit._replace(cpu_millicores=10**9))
    with pytest.raises(
        CompactionError, match="1 job does not fit into 8 copies of their 3 machines"
    ):
        compact(made.machines, [giant], seed=1)
    with pytest.raises(CompactionError, match="trials is 0"):
        compaction(trials=0)
