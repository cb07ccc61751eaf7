"""The tasks of the lesson on the Pod network reject wrong answers and accept other right ones."""

import pytest

MONITORING = "    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}\n"
PROMETHEUS = "podSelector: {matchLabels: {app: prometheus}}\n"
LAST_RULE = "    ports: [{port: 8080}]\n"


@pytest.mark.parametrize(
    ("line", "is_done", "case"),
    [
        ("exec frontend -- nc -zv db 5432", False, "name"),
        ("exec frontend -- nc -zv 10.244.2.2 80", False, "missed"),
        ("exec backend -- nc -zv 10.244.2.2 5432", False, "source"),
        ("kubectl exec pod/frontend -- nc -z 10.244.2.2 5432", True, ""),
    ],
    ids=["the Pod's name", "another port", "another client", "without output"],
)
def test_the_frontend_must_connect_to_the_database(attempt, line, is_done, case):
    """Only an open connection from the frontend counts."""
    outcome = attempt("direct", typed=[line])
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("entries", "case", "words"),
    [
        (f"    - {PROMETHEUS}", "blocked", "monitoring/prometheus"),
        (MONITORING, "", "monitoring/grafana"),
        (f"    - namespaceSelector: {{}}\n      {PROMETHEUS}", "", "test/prometheus"),
        (f"{MONITORING}      {PROMETHEUS}    ports: [{{port: 80}}]\n", "blocked", "frontend"),
        ("    - {}\n", "invalid", "peer"),
    ],
    ids=["only the Pod", "only the namespace", "any namespace", "the Service's port", "empty"],
)
def test_exactly_two_clients_must_get_in(attempt, entries, case, words):
    """The reply names a client that gets the wrong treatment."""
    code = attempt.edited("backend-manifest", f"{MONITORING}    - {PROMETHEUS}", entries)
    outcome = attempt("two-clients", code)
    assert (outcome.is_done, outcome.case) == (False, case)
    assert words in outcome.reply


def test_a_second_rule_with_a_named_port_works_too(attempt):
    """Rules are additive."""
    rule = f"  - ports: [{{port: main}}]\n    from:\n{MONITORING}      {PROMETHEUS}"
    code = attempt.edited("backend-manifest", f"{MONITORING}    - {PROMETHEUS}", rule)
    assert attempt("two-clients", code).is_done


@pytest.mark.parametrize(
    ("rules", "is_done", "case"),
    [
        (f"{LAST_RULE}  - ports: [{{port: 53}}]\n", False, "dns"),
        ("    ports: [{port: 8080}, {port: 53, protocol: UDP}]\n", False, "dns"),
        (f"{LAST_RULE}  - to: [{{namespaceSelector: {{}}}}]\n", False, ""),
        ("    ports: [{port: 80}]\n  - ports: [{port: 53, protocol: UDP}]\n", False, "backend"),
        (f"{LAST_RULE}  - ports: [{{port: 53, protocol: UDP}}]\n", True, ""),
    ],
    ids=["TCP", "DNS at the backend", "everything", "the Service's port", "DNS anywhere"],
)
def test_the_frontend_must_reach_dns_and_the_backend_only(attempt, rules, is_done, case):
    """The query and the request are both sent."""
    outcome = attempt("lookup", attempt.edited("frontend-manifest", LAST_RULE, rules))
    assert (outcome.is_done, outcome.case) == (is_done, case)
