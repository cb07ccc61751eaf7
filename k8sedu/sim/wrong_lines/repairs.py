"""The small changes that may turn a wrong command into a right one, the likeliest first."""

import re
from collections.abc import Iterator, Sequence, Set
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.sim.grammar import has_time
from k8sedu.sim.wrong_lines.mistakes import Problem
from k8sedu.sim.wrong_lines.samples import Line, Repertoire, measure_likeness, sort_by_likeness

type Command = tuple[str, ...]

MAX_WORDS = 24
"""A longer command is not a slip of the hand, and has too many versions to try."""
CHINESE = re.compile("[\u4e00-\u9fff]+")
PUNCTUATION = {"。": ".", "、": ", ", "“": '"', "”": '"', "‘": "'", "’": "'", "—": "-", "–": "-"}
SEPARATORS = {"，": ", ", "；": "; ", "：": ": "}
"""A Chinese separator includes the space after it."""
ENGLISH_VERBS = {
    "崩溃": "crash",
    "停止": "stop",
    "重启": "restart",
    "启动": "start",
    "暂停": "pause",
    "恢复网络": "heal",
    "恢复": "resume",
    "隔离": "isolate",
    "断开": "isolate",
    "分区": "partition",
    "删除": "delete",
    "创建": "create",
    "提交": "submit",
    "取消": "cancel",
    "写入": "put",
    "读取": "get",
    "查看": "get",
    "扩容": "scale",
    "缩容": "scale",
    "腾空": "drain",
    "上线": "rollout",
    "请求": "request",
    "顾客": "customers",
}
ENGLISH_WORDS = {**ENGLISH_VERBS, "领导者": "leader", "跟随者": "follower", "直到": "until"}
_NUMBER = re.compile(r"[0-9]+(\.[0-9]+)?")
_TIME = re.compile(r"[0-9.]+m?s,?")


class Repair(NamedTuple):
    """A command that differs a little from the typed one, and what it proves if it works."""

    problem: Problem
    typed: str
    command: Command


def narrow_characters(text: str) -> str:
    """Return a text as an English keyboard would have typed it.

    >>> narrow_characters("customers to web：５/s，timeout 1s。")
    'customers to web: 5/s, timeout 1s'
    """
    narrow = text.removesuffix("。").translate(str.maketrans(PUNCTUATION | SEPARATORS))
    return " ".join(normalize("NFKC", narrow).split())


def translate_words(text: str) -> str:
    """Return a line with English for the Chinese words that commands have, and without the others.

    >>> translate_words("让n1崩溃"), translate_words("crash 领导者")
    ('crash n1', 'crash leader')
    """
    pattern = "|".join(ENGLISH_WORDS)
    words = CHINESE.sub(" ", re.sub(pattern, lambda word: f" {ENGLISH_WORDS[word[0]]} ", text))
    verbs = {english for chinese, english in ENGLISH_VERBS.items() if chinese in text}
    # In Chinese, the verb may follow its object.
    is_timed = has_time(text)
    return " ".join(sorted(words.split(), key=lambda word: is_timed or word not in verbs))


def list_repairs(line: Line, repertoire: Repertoire) -> Iterator[Repair]:
    """Yield the versions of a command with one word changed, added or left out."""
    command = line.command
    if len(command) > MAX_WORDS:
        return
    whole = " ".join([*line.sender, *command])
    samples = [repertoire.split(text).command for text in repertoire.list_samples(line.verb, whole)]
    known = [
        *dict.fromkeys([*(word for words in samples for word in words[1:]), *repertoire.names])
    ]
    keywords = repertoire.list_keywords()
    # A word that no sample has is the likeliest mistake.
    places = sorted(range(1, len(command)), key=lambda place: (command[place] in known, -place))
    suspects = [place for place in places if command[place] not in known] or places

    def replace_words(*, is_alike: bool) -> Iterator[Repair]:
        for place in places if is_alike else suspects:
            typed = command[place]
            for word in _list_replacements(typed, known):
                if _is_alike(typed, word) == is_alike:
                    problem = _classify(typed, word, keywords)
                    yield Repair(problem, typed, (*command[:place], word, *command[place + 1 :]))

    if len(command) > 1 and command[suspects[0]] not in known:
        yield from replace_words(is_alike=True)
    endings = (words[len(command) :] for words in samples)
    yield from (Repair(Problem.MISSING, whole, (*command, *end)) for end in endings if end)
    has_spare_word = any(len(words) < len(command) for words in samples)
    for place in suspects if has_spare_word else ():
        yield Repair(Problem.SURPLUS, command[place], (*command[:place], *command[place + 1 :]))
    for longer_command in _insert_keywords(command, samples, keywords):
        yield Repair(Problem.MISSING, whole, longer_command)
    yield from replace_words(is_alike=False)
    yield from replace_words(is_alike=True)
    for end in range(len(command) - 1, 0, -1):
        yield Repair(Problem.SURPLUS, " ".join(command[end:]), command[:end])


def _insert_keywords(
    command: Command, samples: Sequence[Command], keywords: Set[str]
) -> Iterator[Command]:
    """Yield a command with each keyword that a sample has in its middle."""
    for place in range(1, len(command)):
        words = dict.fromkeys(sample[place] for sample in samples if len(sample) > place + 1)
        yield from (
            (*command[:place], word, *command[place:]) for word in words if word in keywords
        )


def _list_replacements(typed: str, known: Sequence[str]) -> list[str]:
    """Return other words for a place. The reader's own number comes first, with another unit."""
    number = _NUMBER.match(typed)
    amounts = (word for word in known if number and _is_amount(word))
    own_amounts = [_NUMBER.sub(number[0], word, 1) for word in amounts if number]
    words = [*own_amounts, *sort_by_likeness(known, [typed])]
    # The comma belongs to the list, not to the word.
    comma = "," * typed.endswith(",")
    words = [word.removesuffix(",") + comma for word in words]
    return [word for word in dict.fromkeys(words) if word != typed]


def _split_key(word: str) -> tuple[str, str]:
    """Split `cpu=2` or `deployment/web` after its key. `5/s` has none."""
    match = re.fullmatch(r"([^\d=/][^=/]*[=/])?(.*)", word)
    return (match[1] or "", match[2]) if match else ("", word)


def _is_amount(word: str) -> bool:
    return bool(re.match(r"[-+.]?[0-9]", _split_key(word)[1]))


def _is_alike(typed: str, word: str) -> bool:
    if key := _split_key(typed)[0]:
        return key == _split_key(word)[0] or measure_likeness(typed, word) >= 0.7
    if _is_amount(typed):
        return _is_amount(word)
    return measure_likeness(typed, word) >= 0.5


def _classify(typed: str, word: str, keywords: Set[str]) -> Problem:
    """Return what was wrong with a typed word, if another one works in its place."""
    key, value = _split_key(word)
    is_other_key = key != _split_key(typed)[0] and "=" in key
    if is_other_key or word in keywords or typed == word.removesuffix(":"):
        return Problem.WORD
    if _TIME.fullmatch(value):
        return Problem.TIME
    return Problem.NUMBER if _is_amount(word) else Problem.NAME
