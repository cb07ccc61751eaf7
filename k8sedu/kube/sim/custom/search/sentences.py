"""The sentence that describes the mistake: how and why the promise was broken.

The run contains everything that is needed for this sentence. Each call of the controller is a step,
which records what the function had read and which newer versions existed at that moment. Each fault
is a step, too. So this module reads the run backwards from the wrong write to find the reason, and
does not have to guess it from the code.

Steps refer to each other by index, and a negative index means that there is no such step.
`detail.because` is a step's cause. `detail.newer` pairs each outdated object in the cache with the
step that wrote its current version. Each `_explain_…` function returns None if it does not apply.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.sim.custom.search.breaches import Breach, title, title_of
from k8sedu.kube.sim.custom.search.promises import PROMISES
from k8sedu.kube.sim.custom.search.runs import MAX_CONTROLLER_WRITES, Outcome
from k8sedu.kube.sim.custom.search.users import abbreviate_long_names
from k8sedu.kube.sim.faults import fault_of
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.language import Words, duration, sentences
from k8sedu.trace import Step

_FAULT_DESCRIPTIONS = {
    "repeat notifications": Words(
        "**It was called again, although nothing had changed.**",
        "**虽然什么都没有变，它又被调用了一次。**",
    ),
    "run two copies": Words(
        "**Two copies of it ran at the same time.**", "**它有两个副本同时运行。**"
    ),
    "fail request": Words(
        "**One of its requests failed (503).**", "**它的一次请求失败了（503）。**"
    ),
}


def explain_breach(outcome: Outcome, breach: Breach, unusual: Words | None = None) -> Words:
    """Return the reason and the consequence.

    Args:
        outcome: the run.
        breach: the promise that it breaks.
        unusual: what is unusual about the object in this run.
    """
    if breach.has_cause:
        return breach.says
    if unusual is not None:
        return sentences(unusual, abbreviate_long_names(breach.says))
    explainers = (
        _explain_stale_cache,
        _explain_lost_update,
        _explain_ignored_error,
        _explain_last_fault,
        _explain_self_notification,
        _explain_missing_watch,
    )
    for explain in explainers:
        cause = explain(outcome, breach)
        if cause is not None:
            return sentences(cause, breach.says)
    return breach.says


def _trace_reads(outcome: Outcome, step: int) -> Iterator[Step]:
    """Yield the steps of the call that led to a step, beginning with its last read."""
    while step >= 0:
        cause = outcome.steps[step]
        if cause.kind in {"call", "read"}:
            yield cause
        if cause.kind == "call":
            return
        step = cause.detail.because


def _explain_stale_cache(outcome: Outcome, breach: Breach) -> Words | None:
    """Say that the cache did not have a newer version of an object."""
    if breach.step < 0:
        return None
    missing_versions = [
        (name, step)
        for read in _trace_reads(outcome, breach.step)
        for name, step in read.detail.newer
        if step >= 0
    ]
    if not missing_versions:
        return None
    name, step = min(missing_versions, key=lambda item: item[1])
    age = duration(outcome.steps[breach.step].time_us - outcome.steps[step].time_us)
    subject = title_of(name)
    if outcome.steps[step].kind == "create":
        detail = Words(f"{subject} was not in it yet.", f"其中还没有 {subject}。")
    else:
        detail = Words(f"{subject} had changed since.", f"{subject} 在此之后已经变了。")
    return Words(
        f"**It acted on a cache that was {age.en} old:** {detail.en}",
        f"**它依据的是 {age.zh}前的缓存：**{detail.zh}",
    )


def _explain_lost_update(outcome: Outcome, breach: Breach) -> Words | None:
    """Say that a person changed an object after the controller had read it."""
    call = outcome.call_of(breach.step)
    if breach.promise != "keeps wishes" or call is None:
        return None
    for step in outcome.steps[call.index : breach.step]:
        if step.actor == PERSON and step.detail.get("object") == call.detail.object:
            name = title_of(call.detail.object)
            return Words(
                f"**It wrote back an old copy:** {name} had changed after the controller had read"
                " it.",
                f"**它写回了旧的副本：**控制器读取 {name} 之后，{name} 又变了。",
            )
    return None


def _explain_ignored_error(outcome: Outcome, breach: Breach) -> Words | None:
    """Say that the function continued after a failed request."""
    end = breach.step if breach.step >= 0 else len(outcome.steps)
    for step in outcome.steps[:end]:
        if step.kind != "fault" or fault_of(step).kind not in {"fail request", "lose response"}:
            continue
        for next_step in outcome.steps[step.index :]:
            if next_step.kind == "failed" and next_step.actor == step.actor:
                return None  # the function noticed the error, and was called again
            if next_step.kind == "call" and next_step.actor == step.actor:
                break
        count = fault_of(step).arguments.count
        return Words(
            f"**It took an error for an answer:** request {count} failed (503), and the function"
            " continued.",
            f"**它把错误当成了回答：**第 {count} 次请求失败（503），函数却继续执行。",
        )
    return None


def _explain_last_fault(outcome: Outcome, breach: Breach) -> Words | None:
    """Describe the last fault, which the controller did not handle."""
    end = breach.step if breach.step >= 0 else len(outcome.steps)
    faults = [step for step in outcome.steps[:end] if step.kind == "fault"]
    if not faults:
        return None
    fault = fault_of(faults[-1])
    previous_step = outcome.steps[faults[-1].index - 1]
    if fault.kind == "restart after write":
        action = _describe_write(previous_step)
        aftermath = _describe_lost_state(outcome, breach, faults)
        return Words(
            f"**It restarted after it had {action.en}.**{aftermath.en}",
            f"**它在{action.zh}之后重启。**{aftermath.zh}",
        )
    if fault.kind == "lose response":
        action = _describe_write(previous_step)
        return Words(
            f"**It got an error, although the API server had {action.en}.**",
            f"**API 服务器已经{action.zh}，它却收到了错误。**",
        )
    delay = duration(fault.arguments.get("delay_us", 0))
    kind = fault.arguments.get("about")
    if fault.kind == "delay notifications":
        return Words(
            f"**Notifications about each {kind} came {delay.en} late.**",
            f"**关于 {kind} 的通知晚到了 {delay.zh}。**",
        )
    if fault.kind == "delay lists":
        return Words(
            f"**Its API server was {delay.en} behind.**",
            f"**它所连的 API 服务器落后 {delay.zh}。**",
        )
    return _FAULT_DESCRIPTIONS.get(fault.kind)


def _describe_lost_state(outcome: Outcome, breach: Breach, faults: Sequence[Step]) -> Words:
    """Say what the controller did not know after a restart."""
    for fault in map(fault_of, faults):
        if fault.kind == "delay lists":
            age = duration(fault.arguments.delay_us)
            return Words(f" Then its cache was {age.en} old.", f"这时它的缓存是 {age.zh}前的。")
    if breach.step >= 0 and outcome.steps[breach.step].kind == "create":
        return Words(" Its variables were empty again.", "它的变量又清空了。")
    return Words("", "")


def _describe_write(write: Step) -> Words:
    """Describe the effect of a write."""
    verbs = {
        "create": Words("created", "创建"),
        "delete": Words("deleted", "删除"),
        "status": Words("changed the status of", "更新状态："),
    }
    verb = verbs.get(write.kind, Words("changed", "修改"))
    name = title_of(write.detail.object)
    return Words(f"{verb.en} {name}", f"{verb.zh} {name} ")


def _explain_self_notification(outcome: Outcome, breach: Breach) -> Words | None:
    """Say that the controller reacts to its own writes."""
    hit_write_limit = len(outcome.own_writes()) == MAX_CONTROLLER_WRITES
    if not outcome.is_endless or breach.promise != "settles" or not hit_write_limit:
        return None
    return Words(
        "**Each of its writes notifies it, and it writes again.**",
        "**它的每次写入都会通知它自己，于是它又写一次。**",
    )


def _explain_missing_watch(outcome: Outcome, breach: Breach) -> Words | None:
    """Say that the last call has read a kind whose later changes do not lead to a call."""
    calls = [step for step in outcome.steps if step.kind in {"call", "read"}]
    # This applies only to a user's own promise that is broken at the end of the run.
    if breach.step >= 0 or breach.promise in PROMISES or not calls:
        return None
    last_reads = _trace_reads(outcome, calls[-1].index)
    unwatched_kinds = {kind for step in last_reads for kind, _, _ in step.detail.saw}
    controller = outcome.controller
    unwatched_kinds -= {outcome.kind(kind).KIND for kind in (controller.kind, *controller.watches)}
    for write in outcome.writes:
        kind = write.object.KIND
        name = title(write.object)
        if (
            write.step > calls[-1].index
            and write.actor not in outcome.actors
            and kind in unwatched_kinds
        ):
            return Words(
                f"**It was not called when {name} changed,** because `watches` lacks {kind}.",
                f"**{name} 变化时它没有被调用，**因为 `watches` 中没有 {kind}。",
            )
    return None
