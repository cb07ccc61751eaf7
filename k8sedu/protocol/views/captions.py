"""One step of a run in words: what happened to a node, what it changed, and what it sent.

A default caption never says why a node acts. Only the protocol's own wording can do that.

A `Row` is a step as the diagram shows it. `row.wording` is the protocol's own sentence, if it has
one. A row with `skipped` stands for that many omitted steps. A violation's detail has the `rule`
and, again under the name `detail`, its explanation; both are pairs of English and Chinese.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from k8sedu.language import (
    Words,
    as_bilingual,
    duration,
    inflect,
    join_with_and,
    join_with_commas,
    plural,
    say,
    sentences,
)
from k8sedu.protocol.faults import FAULTS
from k8sedu.protocol.notation import cut, text_of
from k8sedu.protocol.views.story import Row, find_flight_ends
from k8sedu.protocol.views.variables import (
    answer_in,
    call_text,
    find_state,
    is_hidden,
    list_changed_variables,
    new_state,
    text_in,
)
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.network_faults import name_sides
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen, Step, Trace

MAX_VALUE_LENGTH = 44
"""The maximum length of one value in a caption."""
MAX_LABEL_VALUE_LENGTH = 18
"""The maximum length of one value in a label."""
BRACKETS = {"(": ")", "[": "]", "{": "}"}
_QUOTED = re.compile(r"'[^']*'|\"[^\"]*\"")
SUMMARY_THRESHOLD = 4
"""From this number on, a caption counts messages or nodes instead of listing them."""
MAX_LISTED_CHANGES = 3
MAX_MESSAGE_LENGTH = 48
"""A sent message that is longer than this appears without its values."""
OLD_MESSAGE_STEPS = 6
"""The caption mentions the age of a message that was sent at least this many steps earlier."""
SEMICOLON = Words("; ", "；")
HEADLINES = {
    **{step: kind.caption for step, kind in FAULTS.index_by_step().items()},
    "start": Words("All nodes start", "所有节点启动"),
    "deliver": Words(
        "{n} receives {message_kind} from {sender}", "{n} 收到 {sender} 的 {message_kind}"
    ),
    "timer": Words("{n}’s {timer} timer fires", "{n} 的 {timer} 计时器到期"),
    "restart": Words("{n} restarts", "{n} 重启"),
    "crash_restart": Words("{n} crashes and restarts", "{n} 崩溃并重启"),
    "resume": Words("{n} resumes", "{n} 恢复运行"),
    "message_lost": Words(
        "{message_kind} from {sender} to {n} is lost", "{sender} 发给 {n} 的 {message_kind} 丢失"
    ),
    "message_dropped": Words(
        "{message_kind} from {sender} to {n} is dropped",
        "{sender} 发给 {n} 的 {message_kind} 被丢弃",
    ),
    "delay_message": Words(
        "{message_kind} from {sender} to {n} is delayed",
        "{sender} 发给 {n} 的 {message_kind} 被推迟",
    ),
    "drop_next": Words(
        "The next {message_kind} from {sender} to {receiver} will be lost",
        "{sender} 发给 {receiver} 的下一条 {message_kind} 将会丢失",
    ),
    "no_effect": Words("“{line}” changes nothing at this point", "“{line}”此时没有效果"),
    "calm": Words("The network becomes calm", "网络恢复平稳"),
    "heal": Words("The network is restored", "网络恢复"),
    "network": Words("The network changes: {settings}", "网络发生变化：{settings}"),
    "end": Words("The run ends", "运行结束"),
}
VIOLATED = {
    "invariant": Words("Invariant violated", "违反不变式"),
    "progress": Words("Progress condition not met", "未满足活性条件"),
}
FAILURES = {
    "exception": Words("A handler fails", "处理函数出错"),
    "endless": Words("A handler does not return", "处理函数没有返回"),
    "storm": Words("The messages never end", "消息永不停止"),
}
"""Headlines for the kinds of violations in which the code fails, rather than a rule."""
TIMES = {
    "delay_message": Words("It arrives {by_us} ms later.", "它将晚到 {by_us} 毫秒。"),
    "set_timer": Words("It fires in {in_us} ms.", "它将在 {in_us} 毫秒后到期。"),
    "set_timeout": Words(
        "It is now {min_us} to {max_us} ms.", "现在是 {min_us} 到 {max_us} 毫秒。"
    ),
}
"""Kind of step → a sentence on its times. The `_us` fields are converted to ms when filled in."""
STATUS = {
    "up": Words("running", "运行中"),
    "down": Words("down", "已宕机"),
    "paused": Words("paused", "已暂停"),
}
LOST = {
    "down": Words("{n} is down.", "{n} 已宕机。"),
    "partition": Words("The link is cut.", "这条链路已断开。"),
}


def caption(trace: Trace, row: Row) -> Words:
    """Return the caption of a row: its headline in bold, and then the details."""
    step = row.step
    head = bold(headline(row))
    if step.kind == "violation" and step.detail.kind in VIOLATED:
        rule = _escape_markup(_format_sentence(*step.detail.rule))
        head = say("**{x}:** {rule}", "**{x}：**{rule}", x=VIOLATED[step.detail.kind], rule=rule)
    elif step.kind in ("deliver", "timer") and not row.skipped and not row.wording:
        head = _describe_handler(trace, row)
    parts = [*_list_details(trace, row)] if not row.skipped else []
    if row.quiet:
        parts.append(
            say(
                "(Not shown: {steps} before this one that changed no variable.)",
                "（此前有 {count} 步没有改变任何变量，未画出。）",
                steps=plural(row.quiet, "step"),
                count=row.quiet,
            )
        )
    return sentences(head, *map(_escape_markup, parts))


def append_advice(words: Words, advice: str | Words) -> Words:
    """Return a caption that ends with advice on the violation."""
    plain = Words(*(text.replace("`", "") for text in as_bilingual(advice)))
    return sentences(words, _escape_markup(plain))


def headline(row: Row) -> Words:
    """Return what happened in a row, with its main result and without a period."""
    if row.wording:
        return Words(*(text.rstrip(".。") for text in row.wording))
    event = _describe_event(row)
    if row.skipped or row.step.kind not in ("deliver", "timer"):
        return event
    # Prefer the clause that names the node's new state, such as "sets role to leader".
    changes = [*_list_state_changes(row), *_list_changes(row)]
    results = [*_list_calls(row.step)] if answer_in(row) else changes
    return _join_clauses(row, event, results[:1])


def summarize_nodes(step: Step) -> Words:
    """Return the situation: an unmet condition, and each node's state or latest request."""
    nodes = step.expect_frame().nodes
    groups: dict[str, list[str]] = {}
    for name, node in nodes.items():
        state = find_state(nodes, name)
        if not state and node.calls:
            state = call_text(node.calls[-1])
        if state:
            groups.setdefault(state, []).append(name)
    parts = []
    for state, names in sorted(groups.items(), key=lambda group: len(group[1])):
        who = (
            join_with_and(names)
            if len(names) < SUMMARY_THRESHOLD
            else say("{n} nodes", "{n} 个节点", n=len(names))
        )
        parts.append(say("{who}: {x}", "{who}：{x}", who=who, x=STATUS.get(state, state)))
    if unmet := step.detail.get("unmet"):
        rule = Words(*(text.rstrip(".。") for text in unmet))
        parts.insert(0, say("Not met: “{rule}”", "尚未满足：“{rule}”", rule=rule))
    return join_with_commas(parts, SEMICOLON)


def _describe_handler(trace: Trace, row: Row) -> Words:
    """Return the default sentence: the event in bold, and what the node does about it."""
    step = row.step
    clauses = [*_list_changes(row), *_list_calls(step), *_describe_sent_messages(step)]
    # Almost every step sets a timer, which matters mostly when a run is stuck.
    if not clauses or trace[-1].detail.get("kind") == "progress":
        clauses += _describe_timer_changes(row)
    if not (clauses or list_changed_variables(row, step.actor) or step.detail.has_failed):
        clauses = [Words("changes nothing", "没有任何变化")]
    event = say("**{x}**", "**{x}**", x=_escape_markup(_describe_event(row)))
    if step.detail.get("arguments"):
        values = _escape_markup(as_bilingual(_format_arguments(step.detail, is_named=True)))
        event = say("{x} ({values})", "{x}（{values}）", x=event, values=values)
    return say("{x}.", "{x}。", x=_join_clauses(row, event, [*map(_escape_markup, clauses)]))


def _join_clauses(row: Row, event: Words, clauses: list[Words]) -> Words:
    chinese = "，".join(clause.zh for clause in (event, *clauses))
    english = [clause.en for clause in clauses]
    if clauses and row.step.kind == "timer":
        return Words(f"{event.en}, so it {join_with_and(english).en}", chinese)
    return Words(join_with_and([event.en, *english]).en, chinese)


def _describe_event(row: Row) -> Words:
    step = row.step
    detail = step.detail
    if row.skipped:
        steps_are = inflect(row.skipped, "step is", "steps are")
        return Words(f"{row.skipped:,} {steps_are} not shown", f"省略 {row.skipped:,} 步")
    if row.times > 1:
        return say(
            "{n}’s {timer} timer fires {times} times",
            "{n} 的 {timer} 计时器到期 {times} 次",
            n=step.actor,
            timer=detail.timer,
            times=row.times,
        )
    if step.kind == "violation" and detail.kind in FAILURES:
        return FAILURES[detail.kind]
    if step.kind == "violation":
        return say("{x}: {rule}", "{x}：{rule}", x=VIOLATED[detail.kind], rule=rule_of(step))
    if step.kind == "partition" and "groups" in detail:
        sides = name_sides(step)
        return say("The network is partitioned: {sides}", "网络分区：{sides}", sides=sides)
    if step.kind == "partition":
        return say(
            "The link from {sender} to {receiver} is cut",
            "{sender} 到 {receiver} 的链路断开",
            **detail,
        )
    if step.kind == "heal" and step.expect_frame().blocked:
        return Words("One partition ends", "其中一个分区结束")
    settings = (f"{name}={value}" for name, value in detail.items() if step.kind == "network")
    return say(*HEADLINES[step.kind], n=step.actor, settings=", ".join(settings), **detail)


def list_banner_texts(row: Row) -> list[Words]:
    """Return the candidate texts for the banner of a row, the most informative first.

    The caption of a violation begins with the rule, so its banner says who broke it instead.
    """
    detail = row.step.detail
    if row.step.kind != "violation":
        return [headline(row)]
    full_text = Words(*(" ".join(text.replace("`", "").split()) for text in detail.detail))
    without_parentheses = Words(*(re.sub(r"( \(|（).*[)）]$", "", text) for text in full_text))
    texts = (full_text, without_parentheses, headline(row), (VIOLATED | FAILURES)[detail.kind])
    return [text for text in texts if all(text)]


def rule_of(violation: Step) -> Words:
    """Return the sentence of a violated rule on one line, without its period."""
    lines = (" ".join(text.split()) for text in violation.detail.rule)
    return Words(*(line.replace("`", "").rstrip(".。") for line in lines))


def bold(words: Words) -> Words:
    """Return a headline as the bold first sentence of a caption."""
    sentence = say("**{words}.**", "**{words}。**", words=_escape_markup(words))
    # An ellipsis needs no period after it.
    return Words(*(re.sub(r"…[.。]\*\*$", "…**", text) for text in sentence))


def message_text(message: Frozen, *, is_named: bool = False) -> str:
    """Return a message like a call, with or without the names of its values.

    >>> vote = Frozen(message_kind="vote", arguments=(("term", "2"), ("granted", "True")))
    >>> message_text(vote), message_text(vote, is_named=True)
    ('vote(2, True)', 'vote(term=2, granted=True)')
    """
    arguments = _format_arguments(message, is_named=is_named)
    return f"{message.message_kind}({arguments})" if arguments else str(message.message_kind)


def message_label(message: Frozen, room: float) -> str:
    """Return a message that fits a width. It loses its names first, and True or False last.

    >>> values = ("term", "2"), ("match", "1000"), ("success", "False"), ("hint", "None")
    >>> reply = Frozen(message_kind="reply", arguments=values)
    >>> message_label(reply, 145), message_label(reply, 100)
    ('reply(2, …, False, …)', 're…(False, …)')
    """
    brief = tuple((name, _abbreviate_value(text)) for name, text in message.arguments)
    for version in (message, message.evolve(arguments=brief)):
        if text_width(named := message_text(version, is_named=True)) <= room:
            return named
    kind = str(message.message_kind)
    values = [_abbreviate_value(text) for _, text in message.arguments]
    booleans = [text for text in values if text in ("True", "False")]
    text = message_text(message)
    # Replace values with ellipses, from the last one, until the text fits.
    for index in reversed(range(len(values))):
        if text_width(text) > room and values[index] not in booleans:
            values[index] = "…"
            # Merge adjacent ellipses into one.
            text = re.sub(r"(?<=[( ])…(, …)+", "…", f"{kind}({', '.join(values)})")
    if text_width(text) <= room:
        return text
    if not booleans:
        return fit(kind, room)
    # As a last resort, shorten the kind to make room for the first boolean.
    tail = f"({booleans[0]}, …)" if len(values) > 1 else f"({booleans[0]})"
    short = fit(kind, room - text_width(tail))
    return short + tail if short != "…" else fit(kind, room)


def _format_arguments(message: Frozen, *, is_named: bool) -> str:
    if not is_named:
        return ", ".join(_abbreviate_value(text) for _, text in message.arguments)
    # Of a long list, the number of items says more than its beginning.
    short = (
        (name, _abbreviate_value(text) if len(text) > MAX_VALUE_LENGTH and text[0] == "[" else text)
        for name, text in message.arguments
    )
    named = (f"{name}={text}" if name else text for name, text in short)
    return ", ".join(cut(text, MAX_VALUE_LENGTH + 12) for text in named)


def _abbreviate_value(text: str) -> str:
    """Return a value for a label. Of a long list, it keeps the number of items.

    >>> (
    ...     _abbreviate_value("[(1, 'a, b'), (1, x), (2, y)]"),
    ...     _abbreviate_value("{n1: (1, tea), n2: None}"),
    ... )
    ('[3×…]', '{…}')
    """
    if len(text) <= MAX_LABEL_VALUE_LENGTH or text[0] not in BRACKETS:
        return cut(text, MAX_LABEL_VALUE_LENGTH)
    if text[0] != "[":
        return f"{text[0]}…{BRACKETS[text[0]]}"
    # Count the list's own commas, not those in strings or nested values.
    depth = 0
    count = 1
    for character in _QUOTED.sub("", text):
        if character in BRACKETS:
            depth += 1
        elif character in BRACKETS.values():
            depth -= 1
        elif character == "," and depth == 1:
            count += 1
    return f"[≥{count}×…]" if text.endswith("…") else f"[{count}×…]"


def _escape_markup(words: Words) -> Words:
    """Keep the asterisks in a user's text from being read as bold markup, by putting invisible
    characters around them. Empty braces get a space, or they would look like a box.
    """
    return Words(*(text.replace("*", "\u2060*\u2060").replace("{}", "{ }") for text in words))


def _format_sentence(en: str, zh: str) -> Words:
    """Return a user's text on one line, with one period at its end."""
    clause = Words(*(cut(" ".join(text.split()).rstrip(".。"), 400) for text in (en, zh)))
    clause = Words(*(text.replace("`", "") for text in clause))  # captions have no code font
    return say("{clause}.", "{clause}。", clause=clause)


def _list_details(trace: Trace, row: Row) -> Iterator[Words]:
    step = row.step
    detail = step.detail
    if step.kind == "deliver" and detail.is_repeated:
        yield Words("This is a duplicate.", "这是一条重复的消息。")
    if step.kind == "deliver" and "clock_us" not in detail and not trace.parameters.is_timed:
        age = step.index - detail.sent_in
        if age >= OLD_MESSAGE_STEPS:
            yield say("It was sent {age} steps ago.", "这条消息是 {age} 步之前发出的。", age=age)
    if step.kind == "start" and detail.sent:
        yield say("In flight: {all}.", "在途消息：{all}。", all=_list_messages(detail.sent))
    yield from _describe_circumstances(step)
    if step.kind in ("crash", "crash_restart") and not row.wording:
        yield _describe_durable_variables(trace, step.actor)
    if step.kind in ("calm", "violation"):
        yield from list_causes(trace, step)
    if printed := " / ".join(detail.get("printed", "").splitlines()):
        yield say("Printed: {text}", "输出：{text}", text=cut(printed, 3 * MAX_VALUE_LENGTH))


def list_causes(trace: Trace, step: Step) -> Iterator[Words]:
    """Yield the last mistake, the nodes that stay down, and the lost messages."""
    past = trace.steps[: step.index]
    rows = (Row(earlier, before=earlier) for earlier in past)
    mistakes = [row.wording for row in rows if row.mark == "mistake"]
    if mistakes and step.kind == "violation":
        yield say("The deciding step: {x}.", "关键的一步：{x}。", x=mistakes[-1])
    if down := step.detail.get("down"):
        verb = "stays" if len(down) == 1 else "stay"
        yield say("{all} {verb} down.", "{all} 保持宕机。", all=join_with_and(down), verb=verb)
    _, losses = find_flight_ends(trace)
    sent = (message for earlier in past for message in earlier.detail.get("sent", ()))
    if lost := [message for message in sent if message.message in losses]:
        yield say("Lost: {all}.", "丢失的消息：{all}。", all=_list_messages(lost))


def _list_messages(messages: Sequence[Frozen]) -> Words:
    if len(messages) >= SUMMARY_THRESHOLD:
        kinds = join_with_and(dict.fromkeys(message.message_kind for message in messages))
        return say("{n} messages ({kinds})", "{n} 条（{kinds}）", n=len(messages), kinds=kinds)
    template = Words("{message_kind} from {sender} to {to}", "{sender} 发给 {to} 的 {message_kind}")
    return join_with_commas([say(*template, **message) for message in messages], SEMICOLON)


def _describe_durable_variables(trace: Trace, name: str) -> Words:
    durable = trace.parameters.nodes[name].durable
    if not durable:
        return Words("None of its variables is durable.", "它没有持久化任何变量。")
    return say(
        "Only {names} survived the crash.",
        "崩溃后只有 {names} 保留下来。",
        names=join_with_and(durable),
    )


def _list_changed_visible_variables(row: Row) -> list[str]:
    """Return the variables that the acting node has changed, without the hidden ones."""
    node = row.step.expect_frame().nodes[row.step.actor]
    variables = list_changed_variables(row, row.step.actor)
    return [name for name in variables if not is_hidden(node, name)]


def _list_state_changes(row: Row) -> Iterator[Words]:
    node = row.step.expect_frame().nodes[row.step.actor]
    state = new_state(row)
    for variable in _list_changed_visible_variables(row)[:MAX_LISTED_CHANGES]:
        if state and text_in(node, variable) == state:
            yield from _describe_change(row, variable)


def _list_changes(row: Row) -> Iterator[Words]:
    visible = _list_changed_visible_variables(row)
    for variable in visible[:MAX_LISTED_CHANGES]:
        yield from _describe_change(row, variable)
    if unlisted := visible[MAX_LISTED_CHANGES:]:
        yield say("updates {names}", "更新 {names}", names=", ".join(unlisted))


def _list_calls(step: Step) -> Iterator[Words]:
    for _, call_kind, text in step.detail.get("calls", ()):
        if call_kind == "called":
            yield say("starts the request {x}", "发起请求 {x}", x=text)
        else:
            yield say("returns {x}", "返回 {x}", x=text)


def _describe_change(row: Row, variable: str) -> Iterator[Words]:
    """Yield how a variable changed; of a long list or a dict, only the part that did."""
    before = row.before.expect_frame().nodes[row.step.actor]
    after = row.step.expect_frame().nodes[row.step.actor]
    old = before.variables.get(variable)
    new = after.variables.get(variable)
    old_text = before.texts.get(variable, "–")
    new_text = after.texts.get(variable, "–")
    # A trace stores lists, tuples and sets alike, so only the text reveals a list.
    if old_text[0] == new_text[0] == "[" and old != new:
        yield _describe_list_change(variable, old, new)
    elif isinstance(old, Frozen) and isinstance(new, Frozen) and len(old) == len(new) > 1:
        keys = [key for key in new if key in old and old[key] != new[key]]
        if len(keys) == 1 and old.keys() == new.keys():
            yield _describe_value(
                f"{variable}[{keys[0]}]", text_of(old[keys[0]]), text_of(new[keys[0]])
            )
        else:
            yield _describe_value(variable, old_text, new_text)
    else:
        yield _describe_value(variable, old_text, new_text)


def _describe_value(name: str, old_text: str, new_text: str) -> Words:
    # The card shows a long or nested value better than a sentence does.
    is_nested = sum(map(new_text.count, BRACKETS)) > 1
    if old_text == new_text or len(new_text) > MAX_VALUE_LENGTH or is_nested:
        return say("updates {name}", "更新 {name}", name=name)
    return say("sets {name} to {now}", "把 {name} 设为 {now}", name=name, now=new_text)


def _describe_list_change(name: str, old: tuple[object, ...], new: tuple[object, ...]) -> Words:
    pairs = enumerate(zip(old, new, strict=False))
    differences = (index for index, (old_item, new_item) in pairs if old_item != new_item)
    prefix_length = next(differences, min(len(old), len(new)))
    removed = cut(", ".join(item_texts(old[prefix_length:])), 2 * MAX_VALUE_LENGTH)
    added = cut(", ".join(item_texts(new[prefix_length:])), 2 * MAX_VALUE_LENGTH)
    if not removed:
        return say("appends {added} to {name}", "向 {name} 追加 {added}", name=name, added=added)
    if not added:
        return say("removes {lost} from {name}", "从 {name} 删除 {lost}", name=name, lost=removed)
    return say(
        "replaces {lost} with {added} in {name}",
        "把 {name} 中的 {lost} 替换为 {added}",
        name=name,
        added=added,
        lost=removed,
    )


def item_texts(items: Sequence[object]) -> list[str]:
    """Return the items of a list, without the names of their fields if those take too much room.

    >>> item_texts([Frozen(term=1, command=Frozen(client="c2", number=1, key="x", value=10))])
    ['(1, (c2, 1, x, 10))']
    """
    texts = [*map(text_of, items)]
    if any(len(text) > MAX_VALUE_LENGTH for text in texts):
        return [text_of(_strip_field_names(item)) for item in items]
    return texts


def _strip_field_names(value: object) -> object:
    return tuple(map(_strip_field_names, value.values())) if isinstance(value, Frozen) else value


def _describe_sent_messages(step: Step) -> Iterator[Words]:
    sent = step.detail.get("sent", ())
    for kind in dict.fromkeys(message.message_kind for message in sent):
        messages = [message for message in sent if message.message_kind == kind]
        text, *others = dict.fromkeys(message_text(message, is_named=True) for message in messages)
        receivers = join_with_and(dict.fromkeys(message.to for message in messages))
        label = kind if others or len(text) > MAX_MESSAGE_LENGTH else text
        yield say("sends {x} to {to}", "向 {to} 发送 {x}", x=label, to=receivers)


def _describe_timer_changes(row: Row) -> Iterator[Words]:
    running = row.before.expect_frame().nodes[row.step.actor].timers
    changes = dict(row.step.detail.get("timers", ()))

    def choose_verb(timer: str) -> Words:
        if not changes[timer]:
            return Words("cancels", "取消")
        if timer in running:
            return Words("resets", "重置")
        return Words("starts", "启动")

    affected = sorted(
        (timer for timer in changes if changes[timer] or timer in running), key=choose_verb
    )
    for action, group in groupby(affected, key=choose_verb):
        timers = list(group)
        yield say(
            "{does} its {names} {noun}",
            "{does} {names} 计时器",
            does=action,
            names=join_with_and(timers),
            noun="timer" if len(timers) == 1 else "timers",
        )


def _describe_circumstances(step: Step) -> Iterator[Words]:
    """Yield the details of a step in which no handler runs."""
    detail = step.detail
    if step.kind == "violation" and any(detail.detail):
        yield _format_sentence(*detail.detail)
    if step.kind == "violation" and detail.kind == "progress":
        yield _describe_lack_of_progress(step)
    if step.kind == "calm":
        yield from _describe_calm_phase(detail)
    if detail.get("why") in LOST:
        yield say(*LOST[detail.why], n=step.actor)
    times = {
        name: format_ms(value)
        for name, value in detail.items()
        if name.endswith("_us") and value is not None  # a line's `until` is optional
    }
    if times and step.kind in TIMES:
        yield say(*TIMES[step.kind], **times)
    if step.kind == "end" and any(summary := summarize_nodes(step)):
        yield _format_sentence(*summary)


def _describe_lack_of_progress(step: Step) -> Words:
    time = duration(step.detail.get("clock_us", 0))
    if step.detail.is_cut_short:
        return say(
            "The animation stops after {time}, but the search waited longer, in vain.",
            "动画在 {time} 后结束；搜索等待了更久，但仍无结果。",
            time=time,
        )
    if any(node.timers for node in step.expect_frame().nodes.values()):
        return say("The network has been calm for {time}.", "网络已经平稳了 {time}。", time=time)
    return Words(
        "No timer is running and no message is in flight, so nothing will ever change.",
        "没有正在运行的计时器，也没有在途消息，所以情况永远不会改变。",
    )


def _describe_calm_phase(detail: Frozen) -> Iterator[Words]:
    yield Words(
        "New messages arrive promptly and timers fire on time, so the protocol must make progress.",
        "新消息及时送达，计时器按时到期，因此协议必须取得进展。",
    )
    if detail.is_unkind:
        yield Words(
            "The random timeouts are unlucky: the same node always draws the shortest one.",
            "随机超时很不走运：总是同一个节点抽到最短的超时。",
        )
