"""Programs that show a prompt when they run in a terminal: shells, and the clients of databases."""

from k8sedu.kube.images.shell.builtin_commands import SHELLS

CLIENTS = {"mysql": "mysql> ", "redis-cli": "{host}:{port}> "}
"""Client → its prompt."""
VALUES = {"-h", "-p", "-a", "-n", "-u", "--user", "--pass", "--host", "--port"}
"""Options of database clients that take a value."""
REDIS = "6379"
"""The default port of Redis."""


def program_of(words: list[str]) -> str:
    """Return the name of the program without its folder."""
    return words[0].rpartition("/")[2] if words else ""


def is_interactive(words: list[str]) -> bool:
    """Return whether a command shows a prompt in a terminal.

    >>> [
    ...     is_interactive(text.split())
    ...     for text in ("/bin/bash", "sh -c ls", "redis-cli -h cache", "redis-cli get a", "ls")
    ... ]
    [True, False, True, False, False]
    """
    program = program_of(words)
    if program in SHELLS:
        return all(word in {"-l", "-i", "--login"} for word in words[1:])
    if program not in CLIENTS:
        return False
    # Skip the options. Anything that remains is a statement to run, and so is `mysql -e …`.
    remaining = words[1:]
    while remaining and remaining[0].startswith("-") and remaining[0] != "-e":
        remaining = remaining[2:] if remaining[0] in VALUES else remaining[1:]
    return not remaining


def prompt_of_client(words: list[str]) -> str:
    """Return the prompt of a database client, or an empty string for other programs.

    >>> prompt_of_client(["redis-cli", "-h", "cache"]), prompt_of_client(["sh"])
    ('cache:6379> ', '')
    """
    # Map each word to the next one, which is its value if the word is an option.
    options = dict(zip(words, [*words[1:], ""], strict=True))
    host = options.get("-h", "127.0.0.1")
    port = options.get("-p", REDIS)
    return CLIENTS.get(program_of(words), "").format(host=host, port=port)
