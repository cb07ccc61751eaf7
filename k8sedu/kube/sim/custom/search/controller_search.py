"""Looks for a run in which a controller breaks a promise, and shortens it."""

import gc
import linecache
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from itertools import chain
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.endless_loops import MAX_RUN_S, Watchdog
from k8sedu.host.progress import counting, doing
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach
from k8sedu.kube.sim.custom.search.plans import (
    BEHIND_S,
    Lines,
    Person,
    Story,
    draw_random_plan,
    faults_in,
    has_faults,
    list_single_faults,
    stories,
)
from k8sedu.kube.sim.custom.search.promises import PROMISES, Promise, is_periodic
from k8sedu.kube.sim.custom.search.runs import (
    SETTLING_TIME_US,
    Outcome,
    SearchRun,
    SmallRun,
    Subject,
    WholeRun,
    end_of,
    run,
)
from k8sedu.kube.sim.custom.search.shortening import shortest
from k8sedu.kube.sim.custom.search.users import Users, plan_child_deletions, plan_foreign_pod
from k8sedu.kube.sim.custom.search.variants import Variants
from k8sedu.language import Words
from k8sedu.sim.seeds import stream

CHANGING = Words("Trying changes", "正在尝试各种修改")
DISTURBING = Words("Editing children and waiting", "正在修改子对象并等待")
INJECTING = Words("Injecting faults", "正在注入故障")
SHORTENING = Words("Shortening the failing run", "正在缩短出错的运行")
RUNS = Words("runs", "次运行")
MORE_CALLS = 10
"""For how many more calls the search waits."""
LONGEST_PAUSE_US = 300_000_000
"""The longest time between two such calls."""
RUNS_PER_COLLECTION = 250
"""How often a search frees the clusters of earlier runs. Python does not do that by itself, because
each run pauses its garbage collector.
"""
KEPT_RUNS = 200
"""The number of runs without faults that a search keeps."""


class SearchError(K8sEduError, ValueError):
    """Raised if the search cannot judge a controller."""


class Finding(NamedTuple):
    """A run that breaks a promise."""

    outcome: Outcome
    breach: Breach


class ControllerSearch:
    """The search for a mistake in one controller.

    Args:
        controller: the controller.
        promises: the promises that the controller should keep.
        files: the manifests that people use.
        person: what people can do with the first object.
        other: what they can do with a second one.
        make: the class of the runs, which simulate a small cluster or a whole one.
        rest_us: how long a run continues after its last line.
        without: the stories of `users.OPTIONAL_STORIES` to leave out.
    """

    def __init__(
        self,
        controller: Subject,
        promises: Sequence[Promise],
        files: Mapping[str, str],
        person: Person,
        other: Person,
        *,
        make: type[SearchRun] = SmallRun,
        rest_us: int = SETTLING_TIME_US,
        without: Collection[str] = (),
    ) -> None:
        self.controller = controller
        self.promises = tuple(promises)
        self.files = files
        self.person = person
        self.other = other
        self.make = make
        self.rest_us = rest_us
        self.variants = Variants(person, files)
        self._excluded_stories = without
        self.runs = 0
        """The number of runs so far."""
        self.watchdog = Watchdog(file_of(controller))
        self._cached_run = lru_cache(maxsize=KEPT_RUNS)(
            lambda lines, end_us, seed: self.run(lines, end_us=end_us, seed=seed)
        )

    def copy_for_whole_cluster(self) -> ControllerSearch:
        """Return the same search in a cluster with nodes, etcd and all other controllers."""
        people = self.person, self.other
        search = ControllerSearch(
            self.controller, self.promises, self.files, *people, make=WholeRun
        )
        search.variants = self.variants
        return search

    # -- runs --------------------------------------------------------------------------------------

    def run(self, lines: Lines, *, end_us: int = 0, seed: int = 0, frames: bool = False) -> Outcome:
        """Run the controller with these lines."""
        self.runs += 1
        if not self.runs % RUNS_PER_COLLECTION:
            gc.collect()
        outcome = run(
            self.controller,
            lines,
            self.variants.files_for(lines),
            end_us=end_us or end_of(lines, self.rest_us),
            seed=seed,
            make=self.make,
            frames=frames,
            watchdog=None if self.make is WholeRun else self.watchdog,
        )
        if self.watchdog.line:
            file = self.watchdog.file
            line = self.watchdog.line
            code = linecache.getline(file, line).strip()
            raise SearchError(
                f"the function did not return or send a request within {MAX_RUN_S:g} s;"
                f" it is still at line {line} (`{code}`)"
            )
        return outcome

    def run_baseline(self, lines: Lines, end_us: int = 0, seed: int = 0) -> Outcome:
        """Return the run of lines without faults, with which other runs are compared. The latest
        results are cached.
        """
        return self._cached_run(lines, end_us or end_of(lines, self.rest_us), seed)

    def judge(self, outcome: Outcome) -> Breach | None:
        """Return the first broken promise.

        If something is wrong at the end, or the last calls have failed, the controller may only
        need more time. Then a promise must also be broken in a longer run.
        """
        breach = self._check_promises(outcome)
        if breach is None:
            return None
        may_recover = breach.step < 0 or (breach.promise == "settles" and not outcome.is_endless)
        if not may_recover or not (extra_us := self._estimate_extra_time_us(outcome)):
            return breach
        longer = self.run(outcome.lines, end_us=outcome.end_us + extra_us)
        return breach if self._check_promises(longer) is not None or is_periodic(longer) else None

    def _estimate_extra_time_us(self, outcome: Outcome) -> int:
        """Return the time that a controller still needs at the end of a run: for some more calls if
        it has planned one, to finish work in progress, or to recover from a recent fault.
        """
        if 0 < outcome.pause_us <= LONGEST_PAUSE_US:
            return MORE_CALLS * outcome.pause_us
        recent_us = outcome.end_us - self.rest_us // 2
        if any(write.time_us > recent_us for write in outcome.own_writes()):
            return MORE_CALLS * self.rest_us
        faults = (step for step in outcome.steps if step.kind == "fault")
        return self.rest_us if any(step.time_us > recent_us for step in faults) else 0

    def _check_promises(self, outcome: Outcome) -> Breach | None:
        create = self.variants.create if isinstance(self.controller, Controller) else None
        baselines = Baselines(outcome, self.run_baseline, create, self.person.name)
        promises = self.promises
        if self.variants.has_namesake(outcome.lines):  # the controller cannot do its job there
            promises = tuple(
                promise for promise in promises if promise is PROMISES["spares others"]
            )
        for promise in promises:
            breach = promise.judge(outcome, baselines)
            if breach is not None:
                return breach
            if outcome.is_endless and promise is PROMISES["settles"]:
                return None  # the run was stopped early, so it has no final state to judge
        return None

    # -- the search --------------------------------------------------------------------------------

    def find(self, *, seed: int, tries: int) -> Finding | None:
        """Return the shortest run that breaks a promise, or None.

        Args:
            seed: the seed for the random plans.
            tries: the number of random plans.
        """
        for stage, total, plans in self._plan_stages(seed, tries):
            with counting(stage, total, RUNS) as advance:
                finding = self._find_first_failure(plans, advance)
            if finding is not None:
                with doing(SHORTENING):
                    return self._shorten_finding(finding)
        return None

    def _find_first_failure(
        self, plans: Iterable[Lines], advance: Callable[[], None]
    ) -> Finding | None:
        for lines in plans:
            if (finding := self._try_plan(lines)) is not None:
                return finding
            advance()
        return None

    def _try_plan(self, lines: Lines) -> Finding | None:
        outcome = self.run(lines) if has_faults(lines) else self.run_baseline(lines)
        breach = self.judge(outcome)
        return None if breach is None else Finding(outcome, breach)

    def plans(self, seed: int, tries: int) -> Iterator[Lines]:
        """Yield the lines of each run: first those without faults, and the shortest first."""
        for _, _, plans in self._plan_stages(seed, tries):
            yield from plans

    def _plan_stages(self, seed: int, tries: int) -> Iterator[tuple[Words, int, Iterable[Lines]]]:
        """Yield the name of each stage, the number of its plans, and the plans. A stage is planned
        only when the one before has found nothing, because it builds on those runs.
        """
        person = self.person
        is_custom = isinstance(self.controller, Controller)
        creation_run = self.run_baseline(Story((person.create,)).lines())
        users = Users(person, self.variants, self.run_baseline, self._excluded_stories)
        basic_stories = stories(person, self.other)
        with_neighbor = Story((person.create, self.other.create, person.delete))
        unusual = users.plan_unusual_specs() if is_custom else ()
        fault_free = (
            *basic_stories,
            with_neighbor,
            *plan_foreign_pod(person, creation_run),
            *unusual,
        )
        plans = sorted(dict.fromkeys(map(Story.lines, fault_free)), key=len)
        yield CHANGING, len(plans), plans

        plans = list(users.plan_child_disturbances()) if is_custom else []
        yield DISTURBING, len(plans), plans

        basic_stories[1:1] = plan_child_deletions(
            person, creation_run
        )  # insert them after the story that only creates
        plans = list(self._inject_single_faults(basic_stories, creation_run))
        single_faults = (
            lines[0] for lines in plans if has_faults(lines) and person.delete not in lines[0]
        )
        faults = (*dict.fromkeys(single_faults), self._stale_list_fault)
        commands = [command for story in basic_stories for command in story.commands]
        rngs = (stream(seed, "custom", str(number)) for number in range(tries))
        mixtures = (draw_random_plan(rng, commands, faults, person.create) for rng in rngs)
        yield INJECTING, len(plans) + tries, chain(sorted(plans, key=len), mixtures)

    @property
    def _stale_list_fault(self) -> str:
        return f"at 0s delay lists to {self.controller.name} by {BEHIND_S}s"

    def _inject_single_faults(
        self, basic_stories: Sequence[Story], creation_run: Outcome
    ) -> Iterator[Lines]:
        """Yield each story with one fault at each place of the controller's work."""
        name = self.controller.name
        is_custom = isinstance(self.controller, Controller)
        watched = (self.controller.kind, *self.controller.watches)
        kinds = sorted({creation_run.kind(kind).KIND for kind in watched})
        for lines in map(Story.lines, basic_stories):
            yield lines
            already_tried = creation_run.passed if len(lines) > 1 else Counter()
            totals = self.run_baseline(lines).passed
            interruption = self.person.interruption
            if len(lines) == 1:
                for count in range(1, totals["write"] + 1):
                    yield (f"at 0s before write {count} of {name}: {self.person.delete}", *lines)
            for fault in list_single_faults(
                name, kinds, interruption, already_tried, totals, is_custom=is_custom
            ):
                yield (fault, *lines)
                if "restart" in fault:  # also try an outdated cache after the restart
                    yield (fault, self._stale_list_fault, *lines)

    def _shorten_finding(self, finding: Finding) -> Finding:
        """Return the finding with as few lines as possible. If its commands break a promise even
        without the faults, the faults are not the cause.
        """
        lines = finding.outcome.lines
        fault_free = tuple(line for line in lines if line not in faults_in(lines))
        finding = self._try_plan(fault_free) or finding
        findings = {finding.outcome.lines: finding}

        @cache
        def breaks_same_promise(fewer_lines: Lines) -> bool:
            shorter = self._try_plan(fewer_lines)
            if shorter is None or shorter.breach.promise != finding.breach.promise:
                return False
            findings[fewer_lines] = shorter
            return True

        return findings[shortest(finding.outcome.lines, breaks_same_promise)]


def file_of(controller: Subject) -> str:
    """Return the file of a controller's function, as tracebacks name it."""
    code = getattr(getattr(controller, "reconcile", None), "__code__", None)
    return controller.file or getattr(code, "co_filename", "")
