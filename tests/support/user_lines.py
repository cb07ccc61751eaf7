"""Random scripts of a user's lines for the models other than the cluster, on a few names."""

from random import Random

from k8sedu import borg, etcd, raft, scheduler
from k8sedu.trace import Trace

OF_SCHEDULER = (
    *("create p{new} cpu={small} priority={priority}",) * 4,
    "create r{new} cpu=1 replicas={small} priority={priority}",
    "create p{new} cpu={small} apart=node app=a",
    "bind p{old} m{small}",
    "bind p{old} m{small}",
    *("delete p{old}", "ungate p{old}", "drain m{small}", "cordon m{small}", "uncordon m{small}"),
    *("taint m{small} a=b:NoExecute", "untaint m{small} a", "jobs {n}0 per minute"),
    *("crash m{small}", "restart m{small}", "pause m{small}", "resume m{small}"),
    *("crash scheduler", "restart scheduler", "crash apiserver", "restart apiserver"),
)
OF_BORG = (
    *("submit p{new} tasks={small} cpu={small} priority={priority} usage={n}0%",) * 4,
    *("usage p{old} {n}0%", "usage p{old} cpu=9 memory=20Gi", "cancel p{old}", "margin {n}0%"),
    *("scorer epvm", "scorer best_fit", "crash master", "restart master", "crash scheduler"),
    *(
        "restart scheduler",
        "crash m{small}",
        "restart m{small}",
        "pause m{small}",
        "resume m{small}",
    ),
)
OF_RAFT = (
    *("crash n{n}", "restart n{n}", "pause n{n}", "resume n{n}", "isolate n{n}", "heal"),
    *("timeout n{n}", "transfer to n{n}", "snapshot n{n}", "restart_all", "remove n{n}"),
    *("add_voter n{n}", "add_learner n{n}", "set_priority n{n} to {small}"),
)
OF_ETCD = (
    *OF_RAFT,
    *("put a {n}", "put b {n} lease {small}", "delete a", "grant {small} {n}", "revoke {small}"),
    *("c{small}: watch a from {n}", "c{small}: watch b", "c{small}: unwatch", "c{small}: use n{n}"),
    *("compact {n}", "defrag", "c{small}: keep {small}", "txn if version a > 1 then delete b"),
)


def write_script(forms: tuple[str, ...], seed: int, *, gap_ms: int) -> list[str]:
    """Return 16 lines, some of them at almost the same time."""
    random = Random(seed)
    lines = []
    time_ms = 0
    created = []
    for number in range(16):
        time_ms += random.choice((1, gap_ms // 10, gap_ms))
        values = {"n": random.randint(1, 5), "small": random.randint(1, 3)}
        form = random.choice([form for form in forms if created or "{old}" not in form])
        values |= {"new": number, "old": random.choice(created or [0])}
        text = form.format(**values, priority=random.choice((0, 100, 200, 300)))
        created += [number] * ("p{new}" in form)
        lines.append(f"at {time_ms}ms {text}")
    return lines


def simulate_scheduler(seed: int) -> Trace:
    """Run a random script on three nodes."""
    return scheduler.simulate(write_script(OF_SCHEDULER, seed, gap_ms=2_000), nodes=3, seed=seed)


def simulate_borg(seed: int) -> Trace:
    """Run a random script on three machines that reclaim resources."""
    script = write_script(OF_BORG, seed, gap_ms=4_000)
    return borg.simulate(script, nodes=3, reclamation=True, seed=seed)


def simulate_raft(seed: int) -> Trace:
    """Run a random script on four servers and a spare."""
    script = write_script(OF_RAFT, seed, gap_ms=300)
    return raft.simulate(script, size=4, spares=1, clients=1, seed=seed)


def simulate_etcd(seed: int) -> Trace:
    """Run a random script on four members and a spare."""
    return etcd.simulate(write_script(OF_ETCD, seed, gap_ms=1_500), size=4, spares=1, seed=seed)
