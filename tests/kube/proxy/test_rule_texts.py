"""Tests for the text of rules."""

from k8sedu.kube.proxy.rule_texts import NO_ENDPOINTS, NO_LOCAL_ENDPOINTS, has_comment

RULE = '-A KUBE-SERVICES -d 10.96.0.7/32 -m comment --comment "{}" -j REJECT'


def test_only_the_comment_counts() -> None:
    """The two comments differ by one word, and a rule without a comment has neither."""
    refusal = RULE.format(NO_LOCAL_ENDPOINTS.format(port="default/web:http"))
    assert has_comment(refusal, NO_LOCAL_ENDPOINTS)
    assert has_comment(refusal, NO_ENDPOINTS, NO_LOCAL_ENDPOINTS)
    assert not has_comment(refusal, NO_ENDPOINTS)
    assert not has_comment("-A KUBE-SERVICES -j RETURN", NO_ENDPOINTS)
