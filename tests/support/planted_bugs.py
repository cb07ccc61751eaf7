"""Bugs to plant in the views, each with a test that must catch it."""

from typing import NamedTuple


class Bug(NamedTuple):
    """One wrong line in a file."""

    path: str
    right: str
    wrong: str
    caught_by: str


BUGS = {
    "half of the servers count as a majority": Bug(
        "k8sedu/raft/views/election/partitions.py",
        "for name in side) > len(voters)",
        "for name in side) >= len(voters)",
        "tests/raft/views/election/test_lecture.py::test_half_of_the_servers_get_no_strong_frame",
    ),
    "the quorum line is one slot early": Bug(
        "k8sedu/raft/views/election/tally.py",
        "quorum_x = left + quorum * pitch",
        "quorum_x = left + (quorum - 1) * pitch",
        "tests/raft/views/election/test_scene.py::test_the_tally_has_the_votes_that_a_candidate_has_counted[2]",
    ),
    "a quorum counts as too few": Bug(
        "k8sedu/raft/views/election/headlines.py",
        "share.number < past.quorum",
        "share.number <= past.quorum",
        "tests/raft/views/election/test_scene.py::test_roles_timers_and_headlines_agree_with_the_run[2]",
    ),
    "an arrow crosses a label": Bug(
        "k8sedu/raft/views/election/traffic.py",
        "return only_run[0], only_run[-1]",
        "return path",
        "tests/raft/views/election/test_scene.py::test_the_arrow_of_a_vote_stops_short_of_the_term_below_a_server",
    ),
    "a crash gets no close-up": Bug(
        "k8sedu/raft/views/election/windows.py",
        "self.before_loss_us > 0 and",
        "self.before_loss_us < 0 and",
        "tests/raft/views/election/test_scene.py::test_a_crash_and_its_election_fill_the_lanes[0]",
    ),
    "expiry and revocation are swapped": Bug(
        "k8sedu/etcd/views/lease/headlines.py",
        '("expired", "已到期") if moment.is_expiry else',
        '("expired", "已到期") if not moment.is_expiry else',
        "tests/etcd/views/lease/test_film.py::test_titles_and_captions_are_true",
    ),
    "a reset looks like a KeepAlive": Bug(
        "k8sedu/etcd/views/lease/lane.py",
        "role=PURPLE, width=4",
        'role="green", width=4',
        "tests/etcd/views/lease/test_film.py::test_a_reset_never_looks_like_a_keep_alive",
    ),
    "folded leases are miscounted": Bug(
        "k8sedu/etcd/views/lease/scene.py",
        "_draw_hidden_count(len(hidden))",
        "_draw_hidden_count(len(m.leases))",
        "tests/etcd/views/lease/test_film.py::test_numbers_and_lines_are_those_of_the_leader",
    ),
    "half of the members count as a quorum": Bug(
        "k8sedu/etcd/views/term_revision/quorum.py",
        "count_voters_among(reached, group) > len(group)",
        "count_voters_among(reached, group) >= len(group)",
        "tests/etcd/views/term_revision/test_film.py::test_half_of_the_members_is_no_quorum[4-True]",
    ),
    "the caption of a change is inverted": Bug(
        "k8sedu/etcd/views/term_revision/captions.py",
        "    if not entry.is_change:\n        return _describe_no",
        "    if entry.is_change:\n        return _describe_no",
        "tests/etcd/views/term_revision/test_film.py::test_headlines_and_sentences_are_true[2]",
    ),
    "the wrong entries are hollow": Bug(
        "k8sedu/etcd/views/term_revision/staircase.py",
        'fill="ink" if entry.is_change else "paper"',
        'fill="paper" if entry.is_change else "ink"',
        "tests/etcd/views/term_revision/test_film.py::test_marks_entries_and_lanes_agree_with_the_run[2]",
    ),
    "the wrong revision is picked": Bug(
        "k8sedu/etcd/views/trees/search.py",
        "bisect_left(self.texts, Revision(main + 1), key=revision_of)",
        "bisect_left(self.texts, Revision(main), key=revision_of)",
        "tests/etcd/views/trees/test_scene.py::test_a_read_ends_at_the_tombstone[8]",
    ),
    "a transaction's verdict is inverted": Bug(
        "k8sedu/etcd/views/trees/generations.py",
        '"check" if condition["holds"] else "cross"',
        '"cross" if condition["holds"] else "check"',
        "tests/etcd/views/trees/test_scene.py::test_a_transaction_shows_its_verdict[0]",
    ),
    "the path from before a split is lit": Bug(
        "k8sedu/etcd/views/trees/index.py",
        "walked_nodes = {name for name, _ in layout.path} if moment.reached else set()",
        'walked_nodes = set(moment.frame["walk"]["nodes"]) & dict(layout.path).keys()',
        "tests/etcd/views/trees/test_scene.py::test_the_path_after_a_split",
    ),
    "a fold counts one record too few": Bug(
        "k8sedu/etcd/views/trees/search.py",
        "return bisect_right(self.revisions, last) - bisect_left(self.revisions, first)",
        "return bisect_left(self.revisions, last) - bisect_left(self.revisions, first)",
        "tests/etcd/views/trees/test_scene.py::test_what_is_folded_is_counted[0]",
    ),
    "a full node seems to have room": Bug(
        "k8sedu/workload/views/decision/amounts.py",
        "max(capacity[index] - used, 0)",
        "max(capacity[index], 0)",
        "tests/kube/scheduler/views/test_cycle.py::test_rows_agree_with_the_cluster",
    ),
    "the wrong machine is highlighted": Bug(
        "k8sedu/workload/views/decision/scene.py",
        "        if row.name == board.chosen:\n            box =",
        "        if board.chosen and number == 0:\n            box =",
        "tests/borg/views/test_decisions.py::test_every_decision_agrees_with_its_run[0]",
    ),
    "victims count as staying": Bug(
        "k8sedu/borg/views/verdicts.py",
        "for running_task in row.tasks if not self._may_preempt(running_task)]",
        "for running_task in row.tasks]",
        "tests/borg/test_lab.py::test_a_waiting_task_is_followed",
    ),
    "a lost connection counts as arrived": Bug(
        "k8sedu/kube/proxy/views/service/scene.py",
        'if key.endpoint in endpoints and key.outcome == "answered":',
        "if key.endpoint in endpoints:",
        "tests/kube/proxy/views/runs/test_film.py::test_a_lost_connection_has_a_cross_at_the_dead_pod",
    ),
    "a rule has the wrong probability": Bug(
        "k8sedu/kube/proxy/views/service/words.py",
        "    remaining = len(peers) - peers.index(endpoint)\n",
        "    remaining = len(peers)\n",
        "tests/kube/proxy/views/service/test_words.py::test_the_text_of_a_rule_is_on_the_node[iptables-Cluster-0]",
    ),
    "a line without effect counts as one that is prolonged": Bug(
        "k8sedu/sim/script_runner.py",
        "== (line.kind, line.targets) and not other.is_futile",
        "== (line.kind, line.targets)",
        "tests/transcripts/test_transcripts.py::test_transcript[script/overlapping_slowdowns]",
    ),
    "rewinding to the instant of an outcome loses it": Bug(
        "k8sedu/trace/script.py",
        "if entry[0] <= time_us)",
        "if entry[0] < time_us)",
        "tests/transcripts/test_transcripts.py::test_transcript[script/same_instant]",
    ),
    "a candidate cites refusals of its earlier candidacies": Bug(
        "k8sedu/raft/views/explain/elections.py",
        'if step.index > candidacy.index and step.detail.get("to") == candidacy.actor:',
        'if step.detail.get("to") == candidacy.actor:',
        "tests/transcripts/test_transcripts.py::test_transcript[raft/refusals_of_this_candidacy]",
    ),
    "a lease's countdown starts at its first renewal, not its last": Bug(
        "k8sedu/etcd/views/explain/leases.py",
        "life[renewals[-1] if renewals else 0 :]",
        "life[renewals[0] if renewals else 0 :]",
        "tests/transcripts/test_transcripts.py::test_transcript[leases/keep_alives]",
    ),
    "removing a line also removes later lines with the same text": Bug(
        "k8sedu/stage/widgets/lab_runs.py",
        "and line is not removed",
        "and line.text != removed.text",
        "tests/transcripts/test_transcripts.py::test_transcript[script/lab_script]",
    ),
    "the Pods slider counts a rollout's extra Pod": Bug(
        "k8sedu/kube/proxy/lab/controls.py",
        "for pod in pods) - surge)",
        "for pod in pods))",
        "tests/transcripts/test_transcripts.py::test_transcript[service/lab]",
    ),
    "a Deployment's old available Pods include the new ones": Bug(
        "k8sedu/kube/controllers/deployments/decision.py",
        "old_available=count_available_pods(replica_sets.old)",
        "old_available=count_available_pods(replica_sets.all)",
        "tests/transcripts/test_transcripts.py::test_transcript[cluster/deployment_stuck]",
    ),
    "a StatefulSet names the lowest outdated Pod as next": Bug(
        "k8sedu/kube/controllers/statefulsets/decision.py",
        "filter(members.is_old, reversed(targets))",
        "filter(members.is_old, targets)",
        "tests/transcripts/test_transcripts.py::test_transcript[cluster/stateful_set_updates]",
    ),
    "a message to a crashed server is lost in the network": Bug(
        "k8sedu/raft/views/messages/flights.py",
        'LOSSES_ON_ARRIVAL = ("partition", "receiver is down")',
        'LOSSES_ON_ARRIVAL = ("partition",)',
        "tests/transcripts/test_transcripts.py::test_transcript[raft/sequence_diagram]",
    ),
    "a row's time loses its leading zeros": Bug(
        "k8sedu/stage/sequence/placement.py",
        "{time_us // 1000 % 1000:03} s",
        "{time_us // 1000 % 1000} s",
        "tests/transcripts/test_transcripts.py::test_transcript[raft/sequence_diagram]",
    ),
}
