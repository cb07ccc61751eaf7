"""Recognize the faults and flags of k8sedu 0.6.0 and earlier, which stored only their words.

The wordings are copies, so that today's messages can change. Each must match from the first letter,
because a student's own text may follow it.

>>> infer_kind("尚未作答").name, infer_kind("gave '尚未作答', expected 3").name
('UNANSWERED', 'OTHER')
"""

import re

from k8sedu.homework.remarks import Kind

WORDINGS = {
    Kind.UNANSWERED: ("is not answered yet", "尚未作答"),
    Kind.UNEARNED: (
        "gives the same answer for all arguments, so this one does not count",
        "无论参数是什么都给出同样的答案，所以这一项不算",
        "is right only for the questions shown in the notebook, so this one does not count",
        "只答对了笔记本里写出的问题，所以这一项不算",
    ),
    Kind.BLOCKED: (
        "cannot pass while “.*” fails, because its inputs need that rule, too",
        "它的输入也要用到“.*”这条规则，请先改正那一项",
    ),
    Kind.TIMEOUT: (
        "gave no value: the call took longer than allowed.*",
        "没有给出值：调用超时.*",
        # These are not NOT_CHECKED, because the verdicts of earlier releases count as settled.
        "was not checked, because the notebook took longer than allowed",
        "未能检查，因为笔记本运行超时",
    ),
    Kind.NOTE: (r"\d+ attempts were submitted; the latest counts",),
    Kind.LATE_WITHOUT_TIME: ("Canvas (calls it|marks it as) late, but not how late, .*",),
    Kind.DRAFT: ("Moodle lists it as a draft, which the student has not submitted; .*",),
    Kind.OTHER_EDITION: ("graded by edition .*",),
    Kind.OTHER_DOWNLOAD: ("no notebook is in this folder.*",),
    Kind.BUSY_MACHINE: ("sandbox: time ran out while the machine was busy; .*",),
    Kind.INVALID_PARAMETERS: ("the checks do not work with the parameters in the notebook, .*",),
    Kind.SANDBOX_LACKS_FEATURE: (
        "sandbox: the code needs .*, which the WebAssembly sandbox lacks; .*",
    ),
}
"""A kind → patterns for its whole sentences. A missing or refused submission needs none, because
its result has a status.
"""
_PATTERNS = {kind: re.compile("|".join(texts), re.DOTALL) for kind, texts in WORDINGS.items()}


def infer_kind(text: str) -> Kind:
    """Return the kind of a sentence that an earlier release stored."""
    for kind, pattern in _PATTERNS.items():
        if pattern.fullmatch(text):
            return kind
    return Kind.OTHER
