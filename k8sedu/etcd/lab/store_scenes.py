"""The predefined scenarios of the store's lab."""

from k8sedu.language import Words

KEYS = ("/config", "/hosts", "/jobs", "/nodes/a", "/nodes/b", "/pods/web", "/svc/web")

SCENES: dict[str, tuple[Words, tuple[str, ...]]] = {
    "own": (Words("your commands", "自己的操作"), ()),
    "read": (
        Words("one read, two trees", "一次读取，两棵树"),
        (
            "put /api on",
            "put /db east",
            "put /web off",
            "put /db west",
            "put /web on",
            "put /job idle",
            "delete /db",
            "put /cfg test",
            "put /db north",
            "put /log info",
            "put /db south",
            "put /net ipv6",
            "compact 6",
            "get /db at 11",
        ),
    ),
    "past": (
        Words("reading old revisions", "读取历史"),
        (
            "put /nodes/a up",
            "put /nodes/a down",
            "put /svc/web v1",
            "get /nodes/a",
            "get /nodes/a at 2",
        ),
    ),
    "split": (
        Words("nodes and pages split", "节点与页的分裂"),
        tuple(f"put {key} v1" for key in KEYS),
    ),
    "compact": (
        Words("compaction leaves holes", "压缩留下空洞"),
        (
            "put /config v1",
            "put /nodes/a up",
            "put /nodes/a down",
            "put /svc/web v1",
            "delete /config",
            "put /nodes/a up",
            "get /nodes/a at 3",
            "compact 6",
            "get /nodes/a at 3",
            "get /nodes/a at 6",
        ),
    ),
    "txn": (
        Words("one transaction, one revision", "一个事务，一个修订版本"),
        (
            "put /nodes/a up",
            "txn if mod /nodes/a = 2 then put /nodes/a down and put /jobs v1 else get /nodes/a",
            "txn if mod /nodes/a = 2 then put /nodes/a up else get /nodes/a",
        ),
    ),
}
"""Predefined scenarios by name."""
