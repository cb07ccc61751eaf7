"""The program behind `check`, `hint` and the other commands: it sends its arguments to the practice
session, and prints the replies.

The shell runs this file directly. It imports only the standard library, so that it starts at once.
"""

import json
import os
import socket
import sys
import time
from typing import Any

ADDRESS_FILE = "channel"
"""The file in the session's private folder that contains the port and the secret."""
STDIN_ARGUMENTS = frozenset(("-", "-f-", "-f=-", "--filename=-"))
"""The arguments with which kubectl reads a manifest from the standard input."""
POLL_S = 0.25
INTERRUPTED = 130


def main(words: list[str]) -> int:
    """Run a command in the session. Return its exit code."""
    try:
        return _run_command(words)
    except KeyboardInterrupt:
        return INTERRUPTED
    except BrokenPipeError:  # as in `solution | head -1`
        os._exit(0)
    except OSError, KeyError, ValueError:
        sys.stderr.write(f"{words[0]}: cannot reach the practice session; it may have ended\n")
        return 1


def _run_command(words: list[str]) -> int:
    before_dashes = (
        words[: words.index("--")] if "--" in words else words
    )  # the rest is for a container
    data = sys.stdin.buffer.read() if STDIN_ARGUMENTS.intersection(before_dashes) else b""
    request = {
        "words": words,
        "folder": _find_working_folder(),
        "stdin": data.decode("utf-8-sig", "replace"),
    }
    while True:
        reply = _send_request(request)
        for stream, text in ((sys.stdout, reply["out"]), (sys.stderr, reply["err"])):
            if text:
                encoding = stream.encoding
                stream.write(text.encode(encoding, "replace").decode(encoding) + "\n")
                stream.flush()
        if not reply["then"]:
            return int(reply["code"])
        request["words"] = reply["then"]
        time.sleep(POLL_S)


def _find_working_folder() -> str:
    """Return the working folder, or an empty string if the student has deleted it."""
    try:
        return os.getcwd()  # noqa: PTH109 (pathlib takes longer to load than the command to run)
    except OSError:
        return ""


def _send_request(request: dict[str, Any]) -> Any:
    with open(f"{os.environ['K8SEDU_SESSION']}/{ADDRESS_FILE}", encoding="utf-8") as file:  # noqa: PTH123 (as above)
        port, secret = file.read().split()
    with socket.create_connection(("127.0.0.1", int(port))) as connection:
        connection.sendall(f"{secret}{json.dumps(request)}\n".encode())
        with connection.makefile("rb") as replies:
            return json.loads(replies.read())


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
