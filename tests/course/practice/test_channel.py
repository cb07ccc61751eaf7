"""Tests for the channel from the shell's commands to the session."""

import json
import socket
from contextlib import closing
from pathlib import Path

import pytest

from k8sedu.course.practice import client
from k8sedu.course.practice.channel import Channel, Command, Reply


@pytest.mark.parametrize("knows_secret", [True, False])
def test_only_a_request_with_the_secret_is_answered(tmp_path: Path, knows_secret: bool) -> None:
    """Another user of the machine can reach the port, but cannot read the secret."""
    commands: list[Command] = []

    def answer(command: Command) -> Reply:
        commands.append(command)
        return Reply("done")

    with closing(Channel(tmp_path)) as channel:
        port, secret = (tmp_path / client.ADDRESS_FILE).read_text(encoding="utf-8").split()
        request = json.dumps({"words": ["hint"], "folder": "", "stdin": ""})
        with socket.create_connection(("127.0.0.1", int(port))) as connection:
            connection.sendall(f"{secret if knows_secret else secret[::-1]}{request}\n".encode())
            channel.serve_one(answer)
    assert commands == [Command(("hint",))] * knows_secret


def test_a_command_after_the_session_says_so(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A shell that outlives its session prints one sentence."""
    monkeypatch.setenv("K8SEDU_SESSION", str(tmp_path))
    assert client.main(["check"]) == 1
    assert "may have ended" in capsys.readouterr().err
