"""Answer `run.explain` for the run of one store: a key in its two trees, or a lease."""

from collections.abc import Sequence
from functools import partial

from k8sedu.etcd.run_frames import replay_frame_of
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.explain import names
from k8sedu.etcd.views.lease.moments import lease_of
from k8sedu.etcd.views.trees.captions import narrate_moment
from k8sedu.etcd.views.trees.description import list_generations
from k8sedu.etcd.views.trees.moments import ENDS, read_run
from k8sedu.language import Words, join_with_and, say, sentences
from k8sedu.stage.explanation import Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Step

STORE_VERBS = ("compact", "defrag")
"""These commands name no key, but concern all."""
LEASE_CHANGES = {
    "grant": Words("Lease {n} is granted", "发放租约 {n}"),
    "revoke": Words("Lease {n} is revoked", "租约 {n} 被撤销"),
}


class StoreExplainer:
    """Explains a store after the last request that it has answered."""

    def __init__(self, question: Question) -> None:
        self._question = question
        self._answers = question.list_steps(*ENDS)
        last = self._answers[-1] if self._answers else question.run[0]
        self._frame = replay_frame_of(last)
        self._moments = read_run(question.run.steps[: last.index + 1])

    def list_names(self) -> list[str]:
        """Return the keys and leases of all commands."""
        run = self._question.run
        targets = [target for line in run.script for target in line.targets]
        return [*targets, *replay_frame_of(run[-1])["keys"]]

    def explain(self, name: str) -> Answer | None:
        """Return the answer about a key or a lease."""
        known_names = self.list_names()
        if lease := names.find_lease(name, known_names):
            return self._explain_lease(lease)
        key = name if name in known_names else names.read_key(name)
        return self._explain_key(key) if key in known_names else None

    def has_key(self, key: str) -> bool:
        """Return whether the index has any revision of a key."""
        return key in self._frame["keys"]

    def list_generations(self, key: str) -> tuple[Fact, ...]:
        """Return the revisions that the index has for a key."""
        fields = self._frame["keys"].get(key)
        first_generation = self._moments[-1]._replace(key=key).first_generation
        return list_generations(fields["lives"] if fields else (), first_generation)

    def list_removals(self, key: str) -> list[Entry]:
        """Return the last deletion of a key, the last compaction and the last defragmentation."""
        latest = {}
        for step in self._answers:
            moment = self._moments[step.index]
            if moment.is_refused:
                continue
            has_tombstone = any(record.key == key for record in moment.records)
            if moment.verb in STORE_VERBS or (moment.verb == "delete" and has_tombstone):
                latest[moment.verb] = step
        return list(map(self._describe_answer, latest.values()))

    def _explain_key(self, key: str) -> Answer:
        changes = []
        history = [self._question.run[0]]
        for step in self._answers:
            moment = self._moments[step.index]
            has_record = any(record.key == key for record in moment.records)
            if has_record and (moment.is_write or moment.verb == "compact"):
                changes.append(step)
            concerns_all = moment.verb in STORE_VERBS and not moment.is_refused
            if has_record or concerns_all or self._names_target(step, key):
                history.append(step)
        # The last put, delete and compaction together explain the value and the generations.
        causes = sorted({self._moments[step.index].verb: step for step in changes}.values())
        return self._build_answer(self._describe_key(key), causes, history, key)

    def _describe_key(self, key: str) -> Words:
        fields = self._frame["keys"].get(key)
        facts = [state_fact("does not exist", "不存在")]
        if fields and fields["value"] is not None:
            facts = names.list_value_facts(
                fields["value"],
                create_revision=fields["create_revision"],
                mod_revision=fields["mod_revision"],
                version=fields["version"],
                lease=fields["lease"],
            )
        facts += self.list_generations(key)
        facts.append(
            state_fact("store revision {r}", "存储的修订版本 {r}", r=self._frame["revision"])
        )
        return names.describe_key(key, facts)

    def _explain_lease(self, lease: int) -> Answer:
        history = [step for step in self._answers if self._names_target(step, f"lease {lease}")]
        verbs = {
            step.index: self._moments[step.index].verb for step in history if step.kind == "answer"
        }
        causes = [step for step in history if verbs.get(step.index) in ("grant", "revoke")][-1:]
        facts = [state_fact("does not exist", "不存在")]
        if causes and verbs[causes[0].index] == "grant":
            facts = [
                state_fact(
                    "granted, but no time passes in this run", "已发放，但这次运行中时间不流逝"
                )
            ]
        if keys := [key for key, fields in self._frame["keys"].items() if fields["lease"] == lease]:
            facts.append(state_fact("holds {k}", "绑定了 {k}", k=join_with_and(keys)))
        state = StateRow(say("lease {n}", "租约 {n}", n=lease), tuple(facts)).text
        return self._build_answer(state, causes, history, f"lease {lease}")

    def _names_target(self, step: Step, target: str) -> bool:
        line = self._question.script.find_line(step.index)
        return line is not None and target in line.targets

    def _build_answer(
        self, state: Words, causes: Sequence[Step], history: Sequence[Step], target: str
    ) -> Answer:
        draw = partial(self._question.draw, "trees", max(causes, default=None))
        return Answer(
            state,
            causes=map(self._describe_answer, causes),
            history=map(self._describe_answer, history),
            draw=draw,
            targets=[target],
            answers_us=tuple(step.time_us for step in self._answers),
        )

    def _describe_answer(self, step: Step) -> Entry:
        moment = self._moments[step.index]
        title, sentence, _ = narrate_moment(moment)
        # The step that changes the index says what becomes of a key's history.
        for stage in self._moments[step.index + 1 - len(moment.stages) : step.index]:
            if stage.kind == "index_compact":
                sentence = sentences(narrate_moment(stage).caption, sentence)
            elif stage.kind == "index_change" and moment.verb == "put":
                sentence = narrate_moment(stage).caption
        if moment.verb in LEASE_CHANGES and not moment.is_refused:
            change = say(*LEASE_CHANGES[moment.verb], n=lease_of(moment.command))
            text = names.join_caption(change, say("{t}.", "{t}。", t=title))
            return Entry.of(step, text if moment.is_write else say("{t}.", "{t}。", t=change))
        return Entry.of(step, names.join_caption(title, sentence))
