"""Tests for a simulated shell session."""

from k8sedu.kube.images.inside import Output, Written
from k8sedu.kube.rest.terminal import Terminal


def test_a_folder_and_a_variable_last() -> None:
    """Changes of the folder and of variables apply to all later lines, and each command runs only
    once.
    """
    ran = list[str]()

    def run(words: list[str], _: bytes) -> Output:
        ran.append(words[-1])
        return Output()

    shell = Terminal(["sh"], run, lambda *_: None, is_keyboard=True)
    shell.begin()
    shell.type(b"cd /data && ls\rNAME=$(cat name)\recho a > b\rcat b\rexit\r")
    assert ran == [
        "cd /data && ls",
        "cd /data\nNAME=$(cat name)",
        "cd /data\nNAME=$(cat name)\necho a > b",
        "cd /data\nNAME=$(cat name)\ncat b",
    ]


def test_a_session_ends_with_the_code_of_its_last_command() -> None:
    """The prompt shows the folder after a `cd` that succeeds, and `exit` returns the last code."""
    shown = list[bytes]()

    def run(words: list[str], _: bytes) -> Output:
        return Output(code=int(words[-1].endswith("/no")))

    shell = Terminal(["sh"], run, lambda _, data: shown.append(data), is_keyboard=True)
    shell.begin()
    shell.type(b"cd /data\rcd ../etc\rcd /no\rexit\r")
    assert [data for data in shown if data.endswith(b" # ")] == [
        b"/ # ",
        b"/data # ",
        b"/etc # ",
        b"/etc # ",
    ]
    assert b'"message":"1"' in shown[-1]


def test_a_loop_over_several_lines_runs_once() -> None:
    """A line that is not complete waits for the following ones, with another prompt."""
    ran, shown = list[str](), list[bytes]()

    def run(words: list[str], _: bytes) -> Output:
        ran.append(words[-1])
        return Output()

    shell = Terminal(["sh"], run, lambda _, data: shown.append(data), is_keyboard=True)
    shell.begin()
    shell.type(b"for i in 1 2\rdo echo $i\rdone\r")
    assert ran == ["for i in 1 2\ndo echo $i\ndone"]
    assert shown.count(b"> ") == 2


def test_output_appears_at_its_time_until_it_is_interrupted() -> None:
    """A command shows each line when it is printed, and Ctrl-C leaves out the rest."""
    output = Output(
        pieces=(Written("a\n"), Written("b\n", at_ms=2_000), Written("c\n", at_ms=9_000)),
        takes_ms=9_000,
    )
    shown, waits = list[bytes](), list[int]()

    def pause(time_ms: int) -> bool:
        waits.append(time_ms)
        return time_ms > 5_000

    shell = Terminal(
        ["sh", "-c", "…"],
        lambda *_: output,
        lambda channel, data: shown.append(data) if channel == 1 else None,
        is_keyboard=False,
        pause=pause,
    )
    assert shell.begin()
    assert (shown, waits) == ([b"a\n", b"b\n"], [2_000, 7_000])


def test_a_command_that_reads_its_input_waits_for_all_of_it() -> None:
    """`kubectl exec -i web -- tee /a < file` runs when the file has arrived."""
    ran = list[tuple[list[str], bytes]]()

    def run(words: list[str], given: bytes) -> Output:
        ran.append((words, given))
        return Output()

    shell = Terminal(["tee", "/a"], run, lambda *_: None, is_keyboard=False)
    assert not shell.begin()
    assert not shell.type(b"one\n")
    assert not ran
    assert shell.end_of_input()
    assert ran == [(["tee", "/a"], b"one\n")]


def test_a_command_that_kills_its_container_is_killed_only_if_it_still_runs() -> None:
    """`kill 1` succeeds, whereas a running command ends with its container."""

    def status(output: Output) -> bytes:
        shown = list[bytes]()
        Terminal(
            ["kill", "1"],
            lambda *_: output,
            lambda _, data: shown.append(data),
            is_keyboard=False,
            container="app",
        ).begin()
        return shown[-1]

    assert b"Success" in status(Output(killed="app"))
    assert b'"message":"137"' in status(Output(killed="app", takes_ms=5_000))
