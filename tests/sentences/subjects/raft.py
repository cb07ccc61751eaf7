"""Raft's pictures, its lab and its explanations."""

from sentences.subject import Subject

SETTINGS = (
    "size=3",
    "size=5, pre_vote=True, check_quorum=True",
    "size=3, delay_ms=(60, 120)",
    "size=4, loss=0.3, duplication=0.2",
    "size=3, disk_ms=40, clients=1",
    "size=3, spares=2, clients=2",
    "size=3, election_timeout_ms=(150, 153)",
    "size=3, spares=2, config=raft.Config(changes_when_written=True)",
)

SUBJECT = Subject(
    files=("raft/views/**/*.py", "raft/lab.py", "raft/faults/*.py", "sim/network_faults.py"),
    labs=(
        "raft.lab()",
        "raft.lab(size=4, spares=1)",
        "raft.lab(size=3, pre_vote=True, check_quorum=True)",
        "raft.lab(size=3, delay_ms=(20, 60))",
    ),
    runs=tuple(f'raft.simulate(script, {settings}, duration="1.2s")' for settings in SETTINGS),
    lines=(
        *("crash leader", "crash n1 n2", "pause leader", "pause n2", "resume n2", "restart_all"),
        *("isolate n1", "isolate leader", "block n2 to n3", "heal", "loss 0.5"),
        *("x=1", "x=2", "snapshot leader", "transfer to n2", "remove n3", "change n1 n2"),
        *("timeout n3", "align_timers", "slow_disk n2 takes 80", "clock_drift n1 -500000"),
        *("unsafe_disk n2 loses 2", "crash n2", "force_new_cluster n3", "block n2 to n1"),
        *("add_learner n3", "remove leader"),
    ),
    period_ms=(200, 800),
    views=(None, None, "messages"),
)
