"""The words of the two trees for the answer to a watch."""

from k8sedu.etcd.views.key_labels import value_text
from k8sedu.etcd.views.trees.moments import Moment
from k8sedu.language import Words, plural

MAX_LISTED = 6
VALUE_WIDTH = 70


def describe_watch(moment: Moment) -> tuple[Words, Words]:
    """Return the title and the caption."""
    count = len(moment.detail["events"])
    if not count:
        title = Words("The watch waits for changes", "监视等待新的修改")
        return title, Words("It has no past events to report.", "没有需要补发的历史事件。")
    title = Words(
        f"The watch returns {plural(count, 'past event')}", f"监视返回 {count} 个历史事件"
    )
    return title, Words(
        "Each event is a record of the backend, in the order of the revisions.",
        "每个事件都是后端的一条记录，按修订版本排列。",
    )


def watch_answer(moment: Moment) -> Words:
    """Return the last line of the picture."""
    count = len(moment.detail["events"])
    return Words(f"reply: {plural(count, 'event')}", f"回复：{count} 个事件")


def list_events(moment: Moment) -> Words:
    """Return the last line of the picture with the value of each event, if there are few."""
    events = moment.detail["events"]
    if not 0 < len(events) <= MAX_LISTED or moment.is_range:
        return watch_answer(moment)
    values = (
        value_text(value, VALUE_WIDTH, 13) if kind == "PUT" else kind
        for kind, _, value, _ in events
    )
    history = " → ".join(values)
    return Words(f"reply: {history}", f"回复：{history}")
