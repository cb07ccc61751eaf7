"""Judges for Services: the models send packets, build endpoints, and test repaired Services.

Read the files in this order:

1. `walks` - a node's rules as plain values; the path of a packet, and the sender's address that the
   endpoint sees
2. `endpoints` - which Pods receive a Service's connections
3. `repairs` - a repaired Service, tried in all modes
4. `chances` - probabilities of a chain, and the resulting distribution
5. `scenes` - the clusters that are generated for a student
6. `pictures` and `exams` - what the notebook shows and checks
"""

from k8sedu.homework.judges.among import among
from k8sedu.homework.judges.services.chances import near, probabilities, rules_asked, shares
from k8sedu.homework.judges.services.endpoints import ready
from k8sedu.homework.judges.services.repairs import answers, selects_only
from k8sedu.homework.judges.services.scenes import cases, shop, silent
from k8sedu.homework.judges.services.walks import rules, seen, walk

__all__ = [
    "among",
    "answers",
    "cases",
    "near",
    "probabilities",
    "ready",
    "rules",
    "rules_asked",
    "seen",
    "selects_only",
    "shares",
    "shop",
    "silent",
    "walk",
]
