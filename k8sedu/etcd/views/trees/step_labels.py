"""The names of a request's steps, on the scrubber and in the picture of the two trees."""

from k8sedu.etcd.views.trees.moments import KEY, RECORD, REVISION, Moment
from k8sedu.language import Words

STAGES = {
    "index_walk": Words("1 find the key", "1 查找键"),
    "key_found": Words("2 pick a revision", "2 选出修订版本"),
    "key_missing": Words("2 pick a revision", "2 选出修订版本"),
    "index_change": Words("2 add a revision", "2 添加修订版本"),
    "store_walk": Words("3 read the record", "3 读取记录"),
    "pages_append": Words("3 append a record", "3 追加记录"),
    "index_compact": Words("key index", "键索引"),
    "pages_compact": Words("backend", "后端"),
    "compare": Words("compare", "比较"),
    "answer": Words("answer", "回复"),
    "refused": Words("answer", "回复"),
}
"""Kind of step → its name on the scrubber."""


def stage_names(moment: Moment) -> tuple[str | Words, ...]:
    """Return the names of the steps of a request. The first one is its verb."""
    return tuple(STAGES.get(kind, moment.verb) for kind in moment.stages)


def step_names(moment: Moment) -> dict[int, list[Words]]:
    """Return the labels of the three steps of the thread, each with shorter wordings after it."""
    names = {KEY: [Words("find the key", "查找键"), Words("key", "键")]}
    if moment.is_write:
        names[REVISION] = [Words("add a revision", "添加修订版本"), Words("add", "添加")]
        names[RECORD] = [Words("append a record", "追加记录"), Words("append", "追加")]
        return names
    revision = moment.read_at
    names[REVISION] = [
        Words(f"take its newest revision up to {revision}", f"取不大于 {revision} 的最新修订版本"),
        Words("pick a revision", "选出修订版本"),
        Words("pick", "选出"),
    ]
    names[RECORD] = [Words("read the record", "读取记录"), Words("read", "读取")]
    return names
