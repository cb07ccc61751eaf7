"""etcd's leases, its requests and its two trees."""

from sentences.subject import Subject

START = (
    "at 0 timeout n1; at 0.3s c1: grant 7 3; at 0.3s c1: put k v lease 7; at 0.3s c1: keep 7;"
    " at 0.3s c2: watch k; at 0.4s c2: grant 8 2; "
)
SETTINGS = (
    "",
    "size=1",
    "size=5, check_quorum=False",
    "delay_ms=(100, 300)",
    "loss=0.2, duplication=0.2",
    "election_timeout_ms=3000, min_ttl_s=4",
    "clients=etcd.Clients(retries=True, timeout_ms=400, renews_forever=True, requires_leader=True)",
)

SUBJECT = Subject(
    files=(
        "etcd/views/*.py",
        "etcd/views/lease/*.py",
        "etcd/views/requests/*.py",
        "etcd/views/trees/*.py",
        "etcd/views/txn/*.py",
        "etcd/views/explain/lease*.py",
        "etcd/views/explain/store.py",
        "etcd/lab/*.py",
        "etcd/faults.py",
        "etcd/reasons.py",
    ),
    skipped_files=(
        "etcd/views/leader*.py",
        "etcd/views/fault_notes.py",
        "etcd/views/messages.py",
        "etcd/lab/live.py",  # It follows a real server, which has no script.
        "etcd/lab/member.py",
        "etcd/lab/terms.py",
    ),
    labs=("etcd.lease_lab()", "etcd.request_lab()", 'etcd.lab(["put a 1", "put b 2"])'),
    runs=tuple(f'etcd.simulate(START + script, duration="9s", {setting})' for setting in SETTINGS),
    lines=(
        "put a 1",
        "delete a",
        "c2: put k w",
        "c1: put k x lease 7",
        "c2: get k serializable",
        "c2: txn if mod k = 2 then put k y else get k",
        "c1: leave 7",
        "c2: revoke 7",
        "c2: keep 8",
        "c2: compact 2",
        "crash leader",
        "crash n1",
        "restart n1",
        "pause leader",
        "resume n1",
        "isolate leader",
        "isolate follower",
        "isolate c1",
        "block n1 to c1",
        "pause c1",
        "resume c1",
        "crash c1",
        "heal",
        "loss 0.5",
    ),
    period_ms=(600, 5_000),
    views=("leases", "requests", "trees"),
)
