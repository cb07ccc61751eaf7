"""Tests for command lines, as a shell and pflag parse them."""

import shlex

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.flags import known_flags, parse, span_ms, split

KNOWN = known_flags("namespace,n= replicas=# all overwrite dry-run=?client interactive,i tty,t")
READ = {
    "a value behind a blank": ("-n shop x", ("x",), {"namespace": ("shop",)}),
    "a value behind its letter": ("-nshop", (), {"namespace": ("shop",)}),
    "a value behind a sign": (
        "-n=shop --replicas=-1",
        (),
        {"namespace": ("shop",), "replicas": ("-1",)},
    ),
    "a switch takes no word": ("--all false", ("false",), {"all": ("true",)}),
    "a switch that is off": ("--all=false", (), {"all": ("false",)}),
    "two switches in a word": ("-it", (), {"interactive": ("true",), "tty": ("true",)}),
    "a flag that may stand alone": ("--dry-run x", ("x",), {"dry-run": ("client",)}),
    "after two dashes nothing is a flag": (
        "a -- sleep --all",
        ("a", "sleep", "--all"),
        {"--": ("1",)},
    ),
    "copied from a slide": ("—replicas 3 “a b”", ("a b",), {"replicas": ("3",)}),
    "copied with the next line": ("x \\\n --all", ("x",), {"all": ("true",)}),
    "copied with a comment": ("x # that's all", ("x",), {}),
    "copied with the prompt": ("$ x", ("x",), {}),
    "copied from a page": ("x\u00a0--all", ("x",), {"all": ("true",)}),
}


@pytest.mark.parametrize(("line", "arguments", "flags"), READ.values(), ids=READ)
def test_reading(line: str, arguments: tuple[str, ...], flags: dict[str, tuple[str, ...]]) -> None:
    """Flags may be anywhere, in every form that pflag accepts."""
    assert parse(split(line), KNOWN, "scale") == (arguments, flags)


REFUSED = {
    "--nonsense": "unknown flag: --nonsense\nSee 'kubectl scale --help' for usage.",
    "--replica=3": (
        "unknown flag: --replica; did you mean --replicas?\nSee 'kubectl scale --help' for usage."
    ),
    "-z": "unknown shorthand flag: 'z' in -z\nSee 'kubectl scale --help' for usage.",
    "--replicas": "flag needs an argument: --replicas\nSee 'kubectl scale --help' for usage.",
    "--replicas=two": (
        'invalid argument "two" for "--replicas" flag: strconv.ParseInt: parsing "two": invalid'
        " syntax"
    ),
    "--all=perhaps": (
        'invalid argument "perhaps" for "--all" flag: strconv.ParseBool: parsing "perhaps": invalid'
        " syntax"
    ),
    "x | grep web": "| needs a shell, expected a single kubectl command",
    "'a": "the line ends inside a quotation, expected the closing quote",
}


@pytest.mark.parametrize("line", REFUSED)
def test_refusing(line: str) -> None:
    """Invalid flags are rejected with pflag's message, which suggests a similar flag."""
    with pytest.raises(CommandError) as caught:
        parse(split(line), KNOWN, "scale")
    assert str(caught.value).startswith(REFUSED[line])


def test_a_span_of_time_needs_a_unit() -> None:
    """A duration of 30 could mean seconds or minutes, so it is rejected."""
    assert span_ms("1h1m1s1ms") == 3_661_001
    with pytest.raises(CommandError, match='missing unit in duration "30"'):
        span_ms("30")


@given(st.text("ab '\"\\\t", max_size=12))
def test_quotes_work_as_in_shlex(line: str) -> None:
    """The words are those of Python's slower reader, and so are the unfinished lines."""
    try:
        expected = shlex.split(line)
    except ValueError:
        with pytest.raises(CommandError, match="ends inside a quotation"):
            split(line)
    else:
        assert split(line) == expected
