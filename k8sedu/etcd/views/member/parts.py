"""The named parts of the picture of a member."""

from k8sedu.stage.scenes.parts import Parts

ROWS = ("client", "log", "store", "wal", "database", "snapshot", "peers")
"""The parts that have rows of their own, from top to bottom."""

PARTS = Parts(
    {
        **{name: name for name in ROWS},
        "commit": "commit",
        "replay": "replay",
        "memory": "memory",
        "disk": "disk",
        "indexes": "index",
        "wal log": "arrow/(fsync|read)",
        "store log": "arrow/apply",
        "database store": "arrow/(save|load)",
        "replay store": "arrow/replay",
    },
    needs={
        **dict.fromkeys(["log", "store"], "memory"),
        **dict.fromkeys(["wal", "database", "snapshot"], "disk"),
        **dict.fromkeys(["memory", "disk", "peers", "commit", "client"], "indexes"),
        "replay": "wal database",
    },
    things={"peers/([^/]+)/name": "peers/{}"},
    arranged=frozenset(ROWS),
)
