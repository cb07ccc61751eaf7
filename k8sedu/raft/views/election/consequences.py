"""How far a lab plays after an action: up to the step that shows what has come of it."""

from k8sedu.raft.views.election.account import HEARTBEATS, LEADER_CONTACT_KINDS
from k8sedu.raft.views.election.windows import longest_timeout_us
from k8sedu.trace import Step, Trace

DECISIVE = ("violation", "become_leader")
RETURNS = ("restart", "resume")
SETTLING = frozenset(
    {"commit", "truncate", "become_follower", "restore_snapshot", "snapshot", "change_membership"}
)
"""The kinds of steps that complete a request or a repair."""
MAX_ELECTION_TIMEOUTS = 7
"""How long a lab waits for a new leader, in multiples of the longest election timeout."""
NO_EFFECT_TIMEOUTS = 1.25
"""How long a lab plays if an action has no effect, in the same unit: every timer can expire, and
the action is still on the time axis.
"""


def consequence(trace: Trace, now_us: int) -> Step:
    """Return the step at which to pause after an action at this time.

    In order of preference, that is a violation or a new leader, a restarted server that hears its
    leader, the end of a request or a repair, or simply a later step.

    >>> from k8sedu import raft
    >>> run = raft.simulate(seed=7, faults=["at 500 crash n5"])
    >>> consequence(run, 500_000).kind
    'become_leader'
    """
    timeout_us = longest_timeout_us(trace)
    later_steps = trace.between(now_us, now_us + MAX_ELECTION_TIMEOUTS * timeout_us)
    # A lab pauses at an election, so the next action has the time of an election that is over.
    new_steps = (step for step in later_steps if step.time_us > now_us or step.kind == "violation")
    if decisive := next((step for step in new_steps if step.kind in DECISIVE), None):
        # If the win violates an invariant, show the violation, which ends the run.
        is_violation = trace[-1].kind == "violation" and trace[-1].time_us == decisive.time_us
        return trace[-1] if is_violation else decisive
    # A server that is back has rejoined when it hears its leader. The reader may want to act before
    # it has caught up.
    returned_servers = {
        step.actor for step in later_steps if step.kind in RETURNS and step.time_us == now_us
    }
    # Reading backward leaves the earliest contact of each server in the dictionary.
    first_contacts = {
        step.actor: step
        for step in reversed(later_steps)
        if step.actor in returned_servers and step.kind in LEADER_CONTACT_KINDS
    }
    if first_contacts:
        return max(first_contacts.values(), key=lambda step: step.index)
    # The step at which the lab has paused shares the action's instant, but comes before it.
    first = max((line.position for line in trace.script if line.time_us == now_us), default=0)
    next_steps = (
        step for step in trace.between(now_us, now_us + timeout_us) if step.index >= first
    )
    if settling_steps := [step for step in next_steps if step.kind in SETTLING]:
        return settling_steps[-1]
    end_us = now_us + round(NO_EFFECT_TIMEOUTS * timeout_us)
    last = trace.at(end_us)
    if last.kind not in HEARTBEATS:
        return last
    # That the leader still sends heartbeats says more than one of the replies.
    heartbeats = [
        step for step in trace.between(now_us, end_us) if step.kind == "heartbeat_timeout"
    ]
    return heartbeats[-1] if heartbeats else last
