"""What has decided a placement: for each other machine, the recorded reason why it lost."""

from collections.abc import Iterator, Sequence
from enum import Enum

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.cluster_state.failure_domains import KEYS
from k8sedu.borg.frames import frame_of, is_own_scorer, penalties_of
from k8sedu.borg.views.attributes import is_met, read_constraints
from k8sedu.language import Words, join_with_and, plural, say
from k8sedu.trace import Frozen, Step
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.reasons import lacking_resources


class Cause(Enum):
    """The kinds of causes with their names, the least obvious first."""

    CONSTRAINT = Words("constraints", "约束")
    RECLAMATION = Words("reclaimed resources", "回收的资源")
    PRIORITY = Words("priorities", "优先级")
    VICTIMS = Words("the cost of victims", "抢占的代价")
    SPREADING = Words("spreading", "分散")
    PREFERENCE = Words("preferences", "偏好")
    MIX = Words("a mix of priorities", "高低优先级混合")
    SAMPLE = Words("sampling", "抽样")
    OLD_SCORE = Words("cached scores", "缓存的得分")
    SCORER = Words("the packing score", "装箱得分")
    ROOM = Words("free room", "空闲资源")
    TIE = Words("a tie-break", "同分时的取舍")


type Causes = dict[Cause, Words]
"""Kind of cause → its clause."""

DOMAINS = {
    "zone": Words("zones", "可用区"),
    "power": Words("power domains", "供电域"),
    "rack": Words("racks", "机架"),
}
SCORERS = {
    "best_fit": Words(
        "best fit favors the machine that ends up fullest", "最佳适应偏向放置后最满的机器"
    ),
    "epvm": Words("E-PVM favors the machine that ends up emptiest", "E-PVM 偏向放置后最空的机器"),
    "hybrid": Words(
        "hybrid scoring packs tasks, but avoids stranding CPU or RAM",
        "混合打分尽量装满机器，同时避免 CPU 或内存搁浅",
    ),
}
HIGHEST_SCORE = Words("the highest score", "得分最高")
TIED = Words("tied with other machines", "与其他机器同分")
FIXED_CLAUSES = {
    Cause.MIX: Words("a bonus for mixing prod and non-prod", "生产与非生产任务混合有加分"),
    Cause.SAMPLE: Words("only a sample is scored", "只抽查了部分机器"),
    Cause.OLD_SCORE: Words("an outdated score in the cache", "缓存中的得分已过时"),
    Cause.TIE: TIED,
}
POLICIES = frozenset(
    {Cause.CONSTRAINT, Cause.SPREADING, Cause.PREFERENCE, Cause.SAMPLE, Cause.SCORER}
)
"""These hold for a whole job. The other causes describe the cell when one task was placed."""
ROUNDING = 0.001
"""Scores and penalties are recorded with four decimals."""


def find_causes(parameters: Frozen, placement: Step) -> Causes:
    """Return why the task of a step of the kind "place" got its machine."""
    choice = _Choice(parameters, placement)
    return dict([*choice.explain_feasibility(), *choice.explain_scores()])


def explain_defeat(parameters: Frozen, placement: Step, rival: str) -> Words | None:
    """Return what has decided a placement against one machine, if that machine was scored."""
    return _Choice(parameters, placement).explain_defeat(rival)


def find_overlooked_machine(parameters: Frozen, placement: Step) -> tuple[str, Cause] | None:
    """Return the best machine if it scores higher than the chosen one, and why it lost."""
    return _Choice(parameters, placement).find_overlooked_machine()


def merge_causes(placements: Sequence[Causes]) -> Causes:
    """Return the causes of several tasks. A cause that holds for only some states their number."""
    clauses: dict[Cause, list[Words]] = {}
    for causes in placements:
        for kind, clause in causes.items():
            clauses.setdefault(kind, []).append(clause)
    if len(placements) > 1 and Cause.TIE in clauses:
        ties = clauses.pop(Cause.TIE)
        # The first task of a job usually ties, which says nothing about the others.
        if not clauses:
            clauses[Cause.TIE] = [TIED] * len(ties)
    merged = {}
    for kind, wordings in clauses.items():
        clause = wordings[0]
        count = wordings.count(clause)
        if kind not in POLICIES and count < len(placements):
            tasks = Words(plural(count, "task"), f"其中 {count} 个任务")
            clause = say("{x} ({tasks})", "{x}（{tasks}）", x=clause, tasks=tasks)
        merged[kind] = clause
    return merged


class _Choice:
    """The verdicts of one placement, and the cell after it."""

    def __init__(self, parameters: Frozen, placement: Step) -> None:
        self.parameters = parameters
        self.frame = frame_of(placement)
        self.task: str = placement.detail.task
        self.job = self.task.rpartition("/")[0]
        self.chosen: str = placement.detail.machine
        self.verdicts = self.frame.verdicts.machines if self.frame.verdicts else {}
        self.scores = {
            name: score for name, (_, score) in self.verdicts.items() if score is not None
        }
        self.penalties = penalties_of(self.frame)

    def explain_feasibility(self) -> Iterator[tuple[Cause, Words]]:
        """Yield what has ruled out other machines, or has made this one feasible."""
        # A constraint that every machine meets decides nothing.
        rules = [
            rule
            for rule in read_constraints(self.parameters, self.job)
            if not all(is_met(rule, other.attributes) for other in self.frame.machines.values())
        ]
        if rules:
            yield Cause.CONSTRAINT, say("needs {rules}", "需要 {rules}", rules=join_with_and(rules))
        machine = self.frame.machines[self.chosen]
        is_overcommitted = any(used > machine.capacity[name] for name, used in machine.used.items())
        if is_overcommitted and not is_prod(self.parameters.jobs[self.job].priority):
            yield Cause.RECLAMATION, Words("fits in reclaimed resources", "使用回收的资源")
        shortages = [lacking_resources(reason) for reason, _ in self.verdicts.values() if reason]
        if any(shortages) and len(self.scores) == 1:
            if all(shortages):
                yield Cause.ROOM, Words("no room elsewhere", "别处资源不足")
            else:
                yield (
                    Cause.ROOM,
                    Words("no other eligible machine has room", "其他可选机器资源不足"),
                )

    def explain_scores(self) -> Iterator[tuple[Cause, Words]]:
        """Yield why the other feasible machines have lost."""
        if self.chosen not in self.scores:
            return
        if overlooked := self.find_overlooked_machine():
            # The rules favor another machine, so none of them explains this choice.
            name, cause = overlooked
            yield cause, self._describe_cause(cause, [name])
            return
        rivals: dict[Cause, list[str]] = {}
        for name in self.scores:
            if name != self.chosen:
                rivals.setdefault(self._find_why_rival_lost(name), []).append(name)
        for cause, names in rivals.items():
            yield cause, self._describe_cause(cause, names)

    def find_overlooked_machine(self) -> tuple[str, Cause] | None:
        """Return the best machine if it scores higher than the chosen one, and why it lost."""
        if self.chosen not in self.scores:
            return None
        best = max((self.chosen, *self.scores), key=self.scores.__getitem__)
        return None if best == self.chosen else (best, self._find_why_rival_lost(best))

    def _has_cached_score(self, machine: str) -> bool:
        # Runs up to 0.8.0 do not record this, but a sample includes all machines of a small cell.
        is_small = len(self.verdicts) <= self.parameters.switches.enough
        return bool(getattr(self.penalties.get(machine), "is_cached", is_small))

    def explain_defeat(self, rival: str) -> Words | None:
        """Return why one feasible machine has lost."""
        if rival not in self.scores or self.chosen not in self.scores:
            return None
        return self._describe_cause(self._find_why_rival_lost(rival), [rival])

    def _find_why_rival_lost(self, rival: str) -> Cause:
        lead = self.scores[self.chosen] - self.scores[rival]
        if lead < 0:
            # The recorded scores are exact. Only a speed-up lets a higher one lose.
            return Cause.OLD_SCORE if self._has_cached_score(rival) else Cause.SAMPLE
        if not lead:
            return Cause.TIE
        if rival in self.penalties:
            winner = self.penalties[self.chosen]
            loser = self.penalties[rival]
            # E-PVM's scores can differ by far more than the cost of any victim.
            if loser.eviction - winner.eviction >= lead / 2:
                return Cause.VICTIMS
            # Spreading decides only if the rival would not have lost without it.
            if loser.spread > winner.spread and loser.spread - winner.spread >= lead - ROUNDING:
                return Cause.SPREADING
        if len(self._list_preferences(self.chosen)) > len(self._list_preferences(rival)):
            return Cause.PREFERENCE
        mix_lead = self._read_mix_bonus(self.chosen) - self._read_mix_bonus(rival)
        if mix_lead > 0 and mix_lead >= lead - ROUNDING:
            return Cause.MIX
        return Cause.SCORER

    def _read_mix_bonus(self, machine: str) -> float:
        # Runs up to 0.8.0 do not record this.
        return getattr(self.penalties.get(machine), "mix_bonus", 0.0)

    def _describe_cause(self, cause: Cause, rivals: list[str]) -> Words:
        match cause:
            case Cause.VICTIMS if self.penalties[self.chosen].victims:
                return Words("victims elsewhere cost more", "在别处抢占的代价更高")
            case Cause.VICTIMS:
                return Words("avoids a preemption", "可避免抢占")
            case Cause.SPREADING:
                return say("spread over {x}", "分散到不同{x}", x=self._name_domains(rivals))
            case Cause.PREFERENCE:
                return say(
                    "prefers {x}", "偏好 {x}", x=join_with_and(self._list_preferences(self.chosen))
                )
            case Cause.TIE if len(rivals) == 1:
                return say("tied with {rival}", "与 {rival} 同分", rival=rivals[0])
        if cause in FIXED_CLAUSES:
            return FIXED_CLAUSES[cause]
        # Runs that were saved up to 0.6.0 do not say which part of a score is the scorer's.
        scorer = self.frame.more.scheduler.scorer if self.penalties else ""
        if is_own_scorer(scorer):
            return say("the highest score with {x}", "按 {x} 打分时得分最高", x=scorer)
        return SCORERS.get(scorer, HIGHEST_SCORE)

    def _list_preferences(self, machine: str) -> list[str]:
        attributes = self.frame.machines[machine].attributes
        rules = read_constraints(self.parameters, self.job, "soft")
        return [str(rule) for rule in rules if is_met(rule, attributes)]

    def _name_domains(self, rivals: list[str]) -> Words:
        """Return the largest kind of failure domain in which a rival has more of the job."""
        machines = self.frame.machines
        owners = group_jobs(self.parameters)
        hosts = [
            task.machine
            for name, task in self.frame.tasks.items()
            if owners[task.job] == owners[self.job]
            and task.state == "running"
            and name != self.task
        ]
        for key in KEYS:
            occupied_domains = [machines[host].attributes.get(key) for host in hosts]
            winner_count = occupied_domains.count(machines[self.chosen].attributes.get(key))
            if any(
                occupied_domains.count(machines[rival].attributes.get(key)) > winner_count
                for rival in rivals
            ):
                return DOMAINS[key]
        return Words("machines", "机器")
