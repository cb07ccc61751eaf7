"""Tests for `k8sedu vote`."""

import json
import signal
import subprocess
import sys
from urllib.request import Request

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.host.http_proxy import open_url


def test_it_says_who_can_vote_and_counts_at_the_end() -> None:
    """By default, only this machine can vote; Ctrl-C ends the vote and prints the counts."""
    words = [sys.executable, "-m", "k8sedu", "vote", "Who leads?", "n1", "n2", "--no-open"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as asked:
        assert asked.stdout is not None
        assert asked.stdout.readline().startswith("vote at http://127.0.0.1:")
        assert asked.stdout.readline() == "Only this computer can reach it.\n"
        asked.send_signal(signal.SIGINT)
        assert asked.stdout.read().split() == ["0", "n1", "0", "n2"]
    assert asked.returncode == 0


def test_typing_show_shows_the_result() -> None:
    """The command says how to show the result; Enter alone does not show it."""
    words = [sys.executable, "-m", "k8sedu", "vote", "Who leads?", "n1", "n2", "--no-open"]
    pipe = subprocess.PIPE
    with subprocess.Popen(words, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as asked:
        assert asked.stdin is not None
        assert asked.stdout is not None
        assert asked.stderr is not None
        try:
            url = asked.stdout.readline().split()[2].removesuffix(",")
            assert 'type "show"' in asked.stderr.readline()
            for line, reply, counts in (("", "is hidden", None), ("show", "is shown", [0, 0])):
                print(line, file=asked.stdin, flush=True)
                assert reply in asked.stderr.readline()
                with open_url(Request(f"{url}/state"), timeout_s=60) as answer:
                    assert json.load(answer)["counts"] == counts
        finally:
            asked.terminate()


@pytest.mark.parametrize(
    ("words", "code"), [(["?", "a"], 1), (["?", "a", "b", "--listen", "here"], 2), (["?"], 2)]
)
def test_wrong_calls_end_with_a_sentence(words: list[str], code: int) -> None:
    """A single choice gives the exit code 1, an address without a port 2."""
    answer = CliRunner().invoke(main, ["vote", *words, "--no-open"])
    assert answer.exit_code == code
    assert "expected" in answer.output or "Missing" in answer.output
