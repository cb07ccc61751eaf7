"""What is wrong with a typed line, as a value, and its sentence in both languages."""

from enum import Enum
from typing import NamedTuple

from k8sedu.language import Words, join_with_commas, say
from k8sedu.limits import Limit

MAX_QUOTED_LENGTH = 60
OR = Words(" or ", " 或 ")
UNITS = {
    "ms": "毫秒",
    "s": "秒",
    "Pods": "个 Pod",
    "replicas": "个副本",
    "tasks": "个任务",
    "nodes": "个节点",
    "steps": "步",
    "lines": "行",
    "digits": "位数字",
    "characters": "个字符",
    "connections": "个连接",
    "requests": "个请求",
    "retries": "次重试",
    "percent": "%",
    "customers per second": "位顾客/秒",
}
"""The unit of a limit that a line can exceed → its Chinese name."""


class Problem(Enum):
    """The first half of an answer. `{typed}` is the part of the line that is to blame."""

    UNKNOWN_WORD = Words("This lab has no command {typed}", "本实验没有 {typed} 这个命令")
    OTHER_LAB = Words(
        "{typed} is a command of {detail}, not of this lab",
        "{typed} 是 {detail} 的命令，本实验没有",
    )
    CHINESE_WORD = Words(
        "Commands are English words, so this lab does not understand {typed}",
        "命令要用英文书写，本实验不认识 {typed}",
    )
    WIDE_CHARACTER = Words(
        "{typed} is a full-width character, so switch to English input",
        "{typed} 是全角字符，需要切换到英文输入法",
    )
    OPEN_QUOTE = Words("{typed} has an unclosed quotation mark", "{typed} 中的引号没有闭合")
    WAITING = Words(
        "Time passes without a command, so give your next line a time",
        "时间会自行流逝，只需给下一行命令加上时间",
    )
    NAME = Words(
        "{typed} is not a name that this command accepts", "这条命令不接受 {typed} 这个名称"
    )
    NUMBER = Words("The number or unit in {typed} is not valid here", "{typed} 的数值或单位不对")
    TIME = Words("{typed} is not a valid time here", "{typed} 在这里不是有效的时间")
    PAST = Words("The time {typed} has already passed", "{typed} 这个时刻已经过去")
    WORD = Words("{typed} does not fit this command", "{typed} 不符合这条命令的写法")
    MISSING = Words("{typed} is incomplete", "{typed} 还不完整")
    SURPLUS = Words("This command does not take {typed}", "这条命令不需要 {typed}")
    LIMIT = Words("{typed} would exceed the limit of {detail}", "{typed} 会超过上限（{detail}）")
    PROGRAM = Words("{detail} reports the error above", "{detail} 报告了上面的错误")
    REFUSED = Words("{detail}", "{detail}")
    OTHER = Words("This lab cannot run {typed}", "本实验无法运行 {typed}")


class Mistake(NamedTuple):
    """Why a lab has refused a line.

    >>> Mistake(Problem.NAME, "n9", ("crash n1", "crash n2")).describe().en
    "'n9' is not a name that this command accepts; try 'crash n1' or 'crash n2'."
    """

    problem: Problem
    typed: str
    """The part of the reader's line that is to blame."""
    suggestions: tuple[str, ...] = ()
    """Lines that the lab has run."""
    detail: str | Words = ""
    """The other lab, the limit, the program that has failed, or the lab's own reason."""

    def describe(self) -> Words:
        """Return the one sentence that answers the line."""
        typed = self.typed[:MAX_QUOTED_LENGTH] + "…" * (len(self.typed) > MAX_QUOTED_LENGTH)
        lead = say(*self.problem.value, typed=f"'{typed}'", detail=self.detail)
        lead = Words(lead.en.removesuffix("."), lead.zh.removesuffix("。"))
        lines = join_with_commas((f"'{line}'" for line in self.suggestions), OR)
        if not self.suggestions:
            return say("{lead}.", "{lead}。", lead=lead)
        if self.problem is Problem.REFUSED:  # a lab's own reason may end with advice already
            return say(
                "{lead} (try {lines}).", "{lead}（可以试试 {lines}）。", lead=lead, lines=lines
            )
        return say("{lead}; try {lines}.", "{lead}；可以试试 {lines}。", lead=lead, lines=lines)


def describe_limit(limit: Limit) -> Words:
    """Return a limit with its unit."""
    return Words(str(limit), f"{limit.most:,} {UNITS.get(limit.unit, limit.unit)}")
