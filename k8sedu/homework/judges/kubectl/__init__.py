"""Judges for sessions of the real kubectl: a broken shop, the commands that a student ran in it,
and the resulting state.

Read the files in this order:

1. `shops` - what should run, and what is wrong
2. `sessions` - a served cluster for a student, and a text record of the commands
3. `repairs` - replaying that record, and judging the resulting shop
4. `question` - the checks and the picture of the assignment
"""

from k8sedu.homework.judges.kubectl.question import checks, picture
from k8sedu.homework.judges.kubectl.repairs import (
    changes_little,
    harms_nobody,
    has_room,
    keeps_objects,
    serves,
)
from k8sedu.homework.judges.kubectl.sessions import begin, hand_in, kubectl
from k8sedu.homework.judges.kubectl.shops import handbook

__all__ = [
    "begin",
    "changes_little",
    "checks",
    "hand_in",
    "handbook",
    "harms_nobody",
    "has_room",
    "keeps_objects",
    "kubectl",
    "picture",
    "serves",
]
