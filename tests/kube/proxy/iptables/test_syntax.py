import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.proxy.iptables.syntax import Option, RuleError, parse_rule


def test_two_writings_of_one_rule() -> None:
    """A rule has the same parts as written by kube-proxy and as printed by iptables-save, except
    for the length of the network.
    """
    ours = parse_rule(
        '-A A -m comment --comment "a/b cluster IP" -m tcp -p tcp -d 10.0.0.1 --dport 80 -j B'
    )
    real = parse_rule(
        '-A A -d 10.0.0.1/32 -p tcp -m comment --comment "a/b cluster IP" -m tcp --dport 80 -j B'
    )
    assert ours.modules == real.modules
    assert ours.target == real.target
    assert {option.name for option in ours.head} == {option.name for option in real.head}


def test_a_port_without_its_module() -> None:
    """A port after a protocol belongs to the module of that protocol, even if it is not named."""
    parts = parse_rule("-A A -p udp --dport 53 -j B")
    assert [(module.name, module.options) for module in parts.modules] == [
        ("udp", (Option("--dport", ("53",)),))
    ]


def test_negation() -> None:
    """An exclamation mark negates the next option, in the header and in modules."""
    parts = parse_rule("-A A ! -s 127.0.0.0/8 -m conntrack ! --ctstate NEW -g B")
    assert parts.head[0].is_negated
    assert parts.modules[0].options[0].is_negated
    assert parts.is_goto


def test_options_of_the_target() -> None:
    """Options after the target belong to it."""
    parts = parse_rule("-A A -j DNAT --to-destination 10.0.0.1:80 --persistent")
    assert [option.name for option in parts.options] == ["--to-destination", "--persistent"]


@given(
    st.text(
        st.characters(
            blacklist_characters='"\\\n\r', blacklist_categories=("Cs", "Cc", "Zl", "Zp")
        ),
        min_size=1,
    )
)
def test_comments(comment: str) -> None:
    """A comment in quotes is read unchanged, whatever it contains."""
    assert parse_rule(f'-A A -m comment --comment "{comment}" -j B').comment == comment


@pytest.mark.parametrize(
    "wrong", ["", ":CHAIN", "-A", "-X CHAIN", "-A CHAIN !", "-A CHAIN --dport 80"]
)
def test_what_is_no_rule(wrong: str) -> None:
    """An invalid rule is rejected with what was expected."""
    with pytest.raises(RuleError, match="expected"):
        parse_rule(wrong)
