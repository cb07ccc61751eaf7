"""The mistakes in a configuration that keep nginx from starting, as `nginx -t` reports them.

A mistake is reported only if it is certain. A directive that is not in `RULES` may be a typo or
one of several hundred valid ones, so it is listed as unchecked.

Source: nginx.org, "Alphabetical index of directives"; tests/conformance/k8s/node/network.txt.
"""

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import NamedTuple

from k8sedu.kube.images.inside import Inside
from k8sedu.kube.kubelet.volumes import locate_container_path

TOKEN = re.compile(
    r"""#[^\n]*|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([{};])|((?:\$\{|\\.|[^\s{;])+)"""
)
"""A comment, or one of four groups: a word in double quotes, a word in single quotes, a delimiter
(`{`, `}` or `;`), or a bare word.
"""
MAIN = "/etc/nginx/nginx.conf"
MIME_TYPES = "/etc/nginx/mime.types"
MAX_INCLUDE_DEPTH = 8
"""The depth to which blocks and included files are followed."""


class Rule(NamedTuple):
    """The blocks in which a directive is allowed, and its largest number of arguments."""

    contexts: tuple[str, ...] = ("http", "server", "location")
    most: int = 1


MANY = 999
RULES = {
    "access_log": Rule(most=MANY),
    "default_type": Rule(),
    "error_log": Rule(("main", "http", "server", "location"), MANY),
    "error_page": Rule(most=MANY),
    "events": Rule(("main",), 0),
    "http": Rule(("main",), 0),
    "include": Rule(("main", "events", "http", "server", "location")),
    "index": Rule(most=MANY),
    "keepalive_timeout": Rule(most=2),
    "listen": Rule(("server",), MANY),
    "location": Rule(("server", "location"), 2),
    "log_format": Rule(("http",), MANY),
    "pid": Rule(("main",)),
    "proxy_pass": Rule(("location",)),
    "return": Rule(("server", "location"), 2),
    "root": Rule(),
    "sendfile": Rule(),
    "server": Rule(("http", "upstream"), MANY),
    "server_name": Rule(("server",), MANY),
    "upstream": Rule(("http",)),
    "user": Rule(("main",), 2),
    "worker_connections": Rule(("events",)),
    "worker_processes": Rule(("main",)),
}
BLOCKS = {"events", "http", "location", "server", "upstream"}
UNIQUE_DIRECTIVES = {
    "default_type",
    "events",
    "http",
    "pid",
    "proxy_pass",
    "root",
    "user",
    "worker_processes",
}


def absolute(path: str) -> str:
    """Return the file that a path in the configuration refers to."""
    return path if path.startswith("/") else f"/etc/nginx/{path}"


def list_included_files(inside: Inside, pattern: str) -> list[str]:
    """Return the paths of the files that an `include` names."""
    folder, _, name = absolute(pattern).rpartition("/")
    if "*" not in name:
        return [absolute(pattern)]
    visible = (entry for entry in sorted(inside.names(folder)) if not entry.startswith("."))
    return [f"{folder}/{entry}" for entry in visible if fnmatchcase(entry, name)]


def _split_statements(text: str) -> Iterator[tuple[list[str], str, int]]:
    """Yield the words before each delimiter, the delimiter, and its line. An empty delimiter marks
    the end of the file.
    """
    words: list[str] = []
    for match in TOKEN.finditer(text):
        double_quoted, single_quoted, delimiter, bare = match.groups()
        if delimiter:
            yield words, delimiter, text.count("\n", 0, match.start()) + 1
            words = []
        elif not match[0].startswith("#"):
            words.append(double_quoted or single_quoted or bare or "")
    yield words, "", text.count("\n") + 1


def _find_syntax_problem(words: list[str], delimiter: str, *, is_in_block: bool) -> str:
    if not delimiter and words:
        return 'unexpected end of file, expecting ";" or "}"'
    if not delimiter:
        return 'unexpected end of file, expecting "}"' if is_in_block else ""
    is_expected = (is_in_block and not words) if delimiter == "}" else bool(words)
    return "" if is_expected else f'unexpected "{delimiter}"'


def _find_directive_problem(words: list[str], delimiter: str, context: str) -> str:
    name, *values = words
    # Within `upstream`, `server` is a simple directive with an address.
    is_block = name in BLOCKS and context != "upstream"
    if context not in RULES[name].contexts and name != "include":
        return f'"{name}" directive is not allowed here'
    if is_block != (delimiter == "{"):
        fault = 'has no opening "{"' if is_block else 'is not terminated by ";"'
        return f'directive "{name}" {fault}'
    max_arguments = 0 if name == "server" and is_block else RULES[name].most
    min_arguments = min(max_arguments, 1)
    if not min_arguments <= len(values) <= max_arguments:
        return f'invalid number of arguments in "{name}" directive'
    # Without its semicolon, `listen` takes the next directive for a parameter.
    if name == "listen" and (swallowed := [word for word in values[1:] if word in RULES]):
        return f'invalid parameter "{swallowed[0]}"'
    # A URL with a variable cannot be checked.
    if name == "proxy_pass" and not re.match(r"(?i)https?://|.*\$", values[0]):
        return "invalid URL prefix"
    return ""


def _find_duplicate(words: list[str], earlier: list[list[str]]) -> str:
    if words[0] in UNIQUE_DIRECTIVES and any(other[0] == words[0] for other in earlier):
        return f'"{words[0]}" directive is duplicate'
    # Regular expressions (`~`) and named locations (`@`) are not checked for duplicates.
    if words[0] == "location" and words in earlier and words[1][:1] not in "~@":
        return f'duplicate location "{words[-1]}"'
    return ""


class Check:
    """One pass over the configuration of a container."""

    def __init__(self, inside: Inside) -> None:
        self.inside = inside
        self.unchecked: list[str] = []
        """The directives and files about which nothing is known."""
        self._seen: list[tuple[list[str], str]] = []
        """The words of each checked directive, and its position for an error message."""
        self.problem = next(filter(None, self._run_checks()), "")
        """The first mistake, or an empty string."""

    def _run_checks(self) -> Iterator[str]:
        """Yield the problem that each test finds, or an empty string. The caller must stop at the
        first problem, because each test relies on the success of the earlier ones.
        """
        yield from self._check_file(MAIN, "main", ())
        upstreams = {words[1] for words, _ in self._seen if words[0] == "upstream"}
        for words, position in self._seen:
            # nginx resolves the host in `proxy_pass http://web:80` or `server web:80` when it
            # starts, unless the directive has a variable or the parameter `resolve`.
            match = re.match(r"(?:proxy_pass https?://|server )([\w.-]+)[^$]*$", " ".join(words))
            is_host_name = match is not None and match[1] not in {*upstreams, "unix"}
            if (
                match
                and is_host_name
                and "resolve" not in words
                and not self._can_resolve(match[1])
            ):
                host = words[1] if words[0] == "server" else match[1]
                yield f'host not found in upstream "{host}"{position}'
        if not any(words == ["events"] for words, _ in self._seen):
            yield 'no "events" section in configuration'

    def _can_resolve(self, host: str) -> bool:
        is_local = host in (self.inside.read("/etc/hosts") or "").split()
        if is_local or host.replace(".", "").isdecimal() or self.inside.fetch is None:
            return True
        return " A " in self.inside.fetch(["dig", host, "A"], "").text

    def _check_file(self, path: str, context: str, includes: tuple[str, ...]) -> Iterator[str]:
        """Check one file. `includes` has the positions of the `include`s that led to it."""
        text = self.inside.content(path)
        has_cycle = len(set(includes)) != len(includes)
        if text is not None and not has_cycle and len(includes) < MAX_INCLUDE_DEPTH:
            yield from self._check_text(text, path, context, includes)
        elif text is None and locate_container_path(self.inside.site, path).volume is not None:
            # Only in a volume is a file certainly missing; the real image has more files.
            yield f'open() "{path}" failed (2: No such file or directory){"".join(includes[-1:])}'
        elif path != MIME_TYPES:
            self.unchecked.append(path)

    def _check_text(
        self, text: str, path: str, context: str, includes: tuple[str, ...]
    ) -> Iterator[str]:
        # For each open block: its name (empty if it is unknown), and its directives so far.
        blocks: list[tuple[str, list[list[str]]]] = [(context, [])]
        for words, delimiter, line in _split_statements(text):
            position = f" in {path}:{line}"
            context, earlier = blocks[-1]
            is_known = bool(context and words) and words[0] in RULES
            problem = _find_syntax_problem(words, delimiter, is_in_block=len(blocks) > 1)
            if is_known and not problem:
                problem = _find_directive_problem(words, delimiter, context) or _find_duplicate(
                    words, earlier
                )
                earlier.append(words)
                self._seen.append((words, position))
            elif context and path != MIME_TYPES:
                self.unchecked += words[:1]
            yield problem + position if problem else ""
            if delimiter == "{":  # the block of an unknown directive has rules of its own
                blocks.append((words[0] if is_known else "", []))
            elif delimiter == "}":
                blocks.pop()
            elif is_known and words[0] == "include":
                for included_path in list_included_files(self.inside, words[1]):
                    yield from self._check_file(included_path, context, (*includes, position))
