"""Templates of the rule texts that the model both writes and reads, each defined once.

A step of a packet's walk shows the rule as the tool prints it, and a dump of a real node contains
only such texts. kube-proxy writes into a comment why a rule rejects packets; the walk reads that
comment with the same template (`k8sedu.text.templates`). The last texts are for steps that do not
correspond to a rule of any tool.

Source: kubernetes 1.35, pkg/proxy/iptables/proxier.go.
"""

import re

from k8sedu.text.templates import values_of

NO_ENDPOINTS = "{port} has no endpoints"
NO_LOCAL_ENDPOINTS = "{port} has no local endpoints"
NOT_ACCEPTED = "{port} traffic not accepted by {chain}"

POLICY_DROP = "policy DROP"
KNOWN_CONNECTION = "a known connection"
LISTENS = "listens on port {port}"
NEXT_ENDPOINT = "try {number}: {endpoint} is next"
ANSWER = "the endpoint's answer"

_COMMENT = re.compile(r'--comment "([^"]*)"')


def has_comment(rule: str, *templates: str) -> bool:
    """Return whether the comment of an iptables rule matches one of these templates.

    >>> has_comment(
    ...     '-A C -m comment --comment "default/web has no endpoints" -j DROP', NO_ENDPOINTS
    ... )
    True
    """
    comment = _COMMENT.search(rule)
    return comment is not None and any(
        values_of(template, comment[1]) is not None for template in templates
    )
