"""`run.explain` for a cluster, with what the two trees keep of a key.

A cluster records no paths through the trees, so its requests run again on one store; see `trees`.
"""

from k8sedu.etcd.sim.store_run import store_run
from k8sedu.etcd.views.explain.cluster import ClusterExplainer
from k8sedu.etcd.views.explain.store import StoreExplainer
from k8sedu.language import join_with_commas
from k8sedu.sim.scenario import SimulationError
from k8sedu.stage.explanation import Answer, Entry, Question

MAX_GENERATIONS = 2


class ExplainerWithTrees(ClusterExplainer):
    """The explainer of `etcd.simulate`."""

    def explain_key(self, key: str) -> Answer:
        """Add a key's generations, if the run has tried to remove anything from the store."""
        answer = super().explain_key(key)
        run = self._run
        removals = run.where("delete_range") + run.where("compact")
        removals += run.where("client_reply", command="defrag")
        if not removals:
            return answer
        try:
            store = store_run(run)
        except SimulationError:
            return answer  # the members have different histories
        trees = StoreExplainer(Question(store, store.duration_us, store[-1], store.script))
        # Each request ends at its time in the cluster. The trees' caption replaces the client's.
        steps = {step.time_us: step.index for step in removals}
        causes = list(answer.causes)
        history = list(answer.history)
        is_forgotten = bool(causes) and not trees.has_key(key)
        for removal in trees.list_removals(key):
            index = steps.get(removal.time_us)
            line = None if index is None else run.script.find_line(index)
            entry = removal._replace(step=index, line=line)
            is_cause = line is not None and any(cause.line == line for cause in causes)
            # Only a compaction removes a key from the index.
            is_cause |= is_forgotten and index is not None and run[index].kind == "compact"
            entries = causes if is_cause else history
            entries[:] = [
                *(other for other in entries if not _is_same_request(entry, other)),
                entry,
            ]
        generations = (fact.text for fact in trees.list_generations(key)[-MAX_GENERATIONS:])
        state = join_with_commas([answer.state, *generations])
        return answer._replace(state=state, causes=causes, history=history)


def _is_same_request(entry: Entry, other: Entry) -> bool:
    has_same_step = entry.step is not None and entry.step == other.step
    return has_same_step or (entry.line is not None and entry.line == other.line)
