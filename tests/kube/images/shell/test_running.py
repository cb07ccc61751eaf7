"""Tests for scripts: they do the same as in a real shell, at the same times.

The outputs and exit codes in the table are those of bash 5.2, except for its error messages.
"""

from random import Random

import pytest

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.shell.running import Script, run
from k8sedu.kube.kubelet.volumes import Files, Site

PIECES = (
    "echo a", "if", "then", "fi", "while true", "do", "done", ";", "&&", "||", "|", "&", "(", ")",
    "{", "}", "$(", "$((1+", "))", "'", '"', "`", "$x", "${x", "}", ">", "< /no", "2>&1", "exit",
    "sleep 1", "break", "!", "\n", "x=1", "for i in a b", "trap 'echo b' EXIT", "wait", "[ -f",
    "tail -f /etc/hosts", "exec", "cd /no", "set -e", "false", "((i++))", "timeout 1", "cp a",
    "seq 3", "head -n", "date +%q", "f()", "f", "case a in", "a)", ";;", "esac", "read x", "return",
    "<<E\n", "\nE\n", "<<<", "local y", "shift", "${x##*}", "function", "done < /etc/hosts",
)  # fmt: skip
"""Parts of scripts, valid and invalid."""


@pytest.fixture
def inside() -> Inside:
    """Return a container that has just started."""
    pod = Pod.of({"metadata": {"name": "web"}})
    return Inside(
        Site(pod, Container(name="app"), "1"), Files(), {"HOSTNAME": "web", "FRUIT": "apple"}
    )


def followed(script: Script, inside: Inside, until_ms: int = 60_000) -> list[tuple[int, str]]:
    """Return each output with its time."""
    lines = list[tuple[int, str]]()
    while script.next_ms is not None and script.next_ms <= until_ms:
        known = len(script.output.written)
        script.go_on(inside._replace(now_ms=script.next_ms))
        lines += [(script.now_ms, each.text) for each in script.output.written[known:]]
    return lines


@pytest.mark.parametrize(
    ("text", "lines", "code"),
    [
        ("echo a; sleep 2; echo b && exit 3", [(0, "a\n"), (2_000, "b\n")], 3),
        ("sleep 1m 30s; echo late", [], None),
        ("false; echo a", [(0, "a\n")], 0),
        ("false && echo a || sleep 1; date +%s", [(1_000, "1767225601\n")], 0),
        ("set -e; false || true; false; echo a", [], 1),
        ("touch /ok; sleep 3; rm /ok; test -f /ok || exit 5", [], 5),
        (
            "i=0; while [ $i -lt 3 ]; do echo $i; i=$((i+1)); sleep 4; done",
            [(0, "0\n"), (4_000, "1\n"), (8_000, "2\n")],
            0,
        ),
        (
            "for i in 1 2 3; do if [ $i = 2 ]; then continue; fi; sleep $i; echo $i; done",
            [(1_000, "1\n"), (4_000, "3\n")],
            0,
        ),
        ("until test -f /ok; do sleep 5; touch /ok; done; echo ready", [(5_000, "ready\n")], 0),
        ("while true; do sleep 1; break; done; (exit 3); echo $?", [(1_000, "3\n")], 0),
        ("names=(foo bar); echo ${names[1]} > /name; rev /name", [(0, "rab\n")], 0),
        ('a=(x); a+=("y" z); set -- "${a[@]}"; echo $# $2', [(0, "3 y\n")], 0),
        ('f() { local a=("-n" "$FRUIT"); echo "${a[@]}"; }; f', [(0, "apple")], 0),
        ('echo rose > /key; echo "$(< /key)"', [(0, "rose\n")], 0),
        ("timeout -s 15 --foreground 2 sleep 9 || echo late", [(2_000, "late\n")], 0),
        (
            "echo \"$FRUIT  $(hostname)\" '$FRUIT' $NOTHING ${NOTHING:-none}",
            [(0, "apple  web $FRUIT none\n")],
            0,
        ),
        ("sleep 2 & sleep 9 & wait; echo end", [(9_000, "end\n")], 0),
        ("echo a >&2; cat /no 2>/dev/null; echo $? | wc -l", [(0, "a\n"), (0, "1\n")], 0),
        (
            "sh -c 'sleep 2; exit 4'; echo $?; exec echo b; echo never",
            [(2_000, "4\n"), (2_000, "b\n")],
            0,
        ),
        (
            "[[ mysql-2 =~ -([0-9]+)$ && a != b ]] || exit 1; echo $((100 + ${BASH_REMATCH[1]}))",
            [(0, "102\n")],
            0,
        ),
        (
            "echo a | tee /l; echo b | tee -a /l; cat /l; expr 2 + 3",
            [(0, "a\n"), (0, "b\n"), (0, "a\nb\n"), (0, "5\n")],
            0,
        ),
        ("echo 'not closed", [(0, "sh: syntax error: unterminated quoted string\n")], 2),
        ("sleep soon", [(0, "sleep: invalid number 'soon'\n")], 1),
    ],
)
def test_a_script_does_what_it_says(
    inside: Inside, text: str, lines: list[tuple[int, str]], code: int | None
) -> None:
    """The output, its times and the exit code are as expected."""
    script = Script(["sh", "-c", text])
    assert (followed(script, inside), script.exit_code) == (lines, code)


def test_what_is_not_understood_is_said(inside: Inside) -> None:
    """An unknown program keeps running, or ends as such programs usually do, and always prints a
    message.
    """
    for text in ("echo a; python train.py; echo b", "select x in a b; do :; done"):
        script = Script(["sh", "-c", text])
        followed(script, inside)
        assert script.exit_code is None
        assert len(script.unknown.remarks) == 1
    script = Script(["sh", "-c", "python train.py; echo b"], works_ms=5_000)
    assert followed(script, inside) == [(5_000, "b\n")]


def test_a_signal_is_caught_after_the_command_that_runs(inside: Inside) -> None:
    """A shell runs a trap when `sleep` has ended, or at once if it is in `wait`."""
    for wait, at_ms in (("sleep 10", 10_000), ("sleep 10 & wait", 1_000)):
        script = Script(["sh", "-c", f"trap 'echo bye; exit 7' TERM; {wait}; echo never"])
        script.go_on(inside)
        assert script.signal("TERM", 1_000)
        assert followed(script, inside) == [(at_ms, "bye\n")]
        assert script.exit_code == 7


def test_what_never_pauses_ends_nothing_else(inside: Inside) -> None:
    """An endless loop is stopped after a while, and so is a string that would fill the memory."""
    script = Script(["sh", "-c", "while true; do :; done"])
    script.go_on(inside)
    assert script.clock.busy_rounds == 1
    doubled = "x=ab; for i in $(seq 60); do x=$x$x; done; echo $x | wc -c"
    assert int(run(inside, ["sh", "-c", doubled]).text) <= 100_001
    assert (
        run(inside, ["sh", "-c", "i=7; for j in $(seq 99); do i=$((i*i)); done; echo ok"]).text
        == "ok"
    )
    assert run(inside, ["sh", "-c", "i=i; echo $((i))"]).code == 2


def test_no_script_breaks_the_simulation(inside: Inside) -> None:
    """Any script is executed, rejected with one sentence, or reported as not understood."""
    random = Random(1)
    for _ in range(600):
        script = Script(
            ["sh", "-c", " ".join(random.choices(PIECES, k=random.randint(1, 9)))],
            is_main=random.random() < 0.5,
        )
        for _ in range(5):
            if script.next_ms is not None:
                script.go_on(inside._replace(now_ms=script.next_ms))
        assert script.exit_code is None or 0 <= script.exit_code < 256


@pytest.mark.parametrize(
    ("text", "is_skippable"),
    [
        ("i=0; while true; do echo $i: $(date) >> /log; i=$((i+1)); sleep 1; done", True),
        ("while true; do if true; then date; fi; sleep 1; done", True),
        ("while true; do echo $(cat /etc/config/sport); sleep 1; done", False),
        ("while true; do [ -f /ok ] && break; sleep 1; done", False),
        ("while true; do date; done", False),
        ("while sleep 1; do wget -q -O- web; done", False),
    ],
)
def test_only_loops_that_nobody_learns_of_may_wait(
    inside: Inside, text: str, is_skippable: bool
) -> None:
    """An endless loop may only be skipped if it sends no requests; one without a pause uses a whole
    CPU, which the metrics show.
    """
    script = Script(["sh", "-c", text])
    script.go_on(inside)
    assert script.is_skippable is is_skippable
