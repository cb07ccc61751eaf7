"""The options that each simulated program supports. Any other option causes a notice.

The rule is strict by default: a program that is not listed here supports no option. So a new
program cannot ignore one silently.

Source: what BusyBox 1.36 and curl 8 accept.
"""

import re
from collections.abc import Iterator, Mapping

from k8sedu.kube.images.installed import CLIENTS
from k8sedu.kube.images.shell.tools import TOOLS

SUPPORTED: Mapping[str, str] = {
    "awk": "F:",
    "base64": "dw: --decode",
    "cp": "LRafpr",
    "curl": (
        "4H:ILNSX:d:fgikm:o:svw: --cacert --connect-timeout --data --data-binary --data-raw --fail"
        " --head --header --include --insecure --location --max-time --no-progress-meter --output"
        " --request --show-error --silent --url --verbose --write-out"
    ),
    "chown": "R",
    "chmod": "Rfrwx",  # `chmod -x` is a mode
    "cut": "b:c:d:f:",
    "date": "I:u",
    "df": "hk",
    "diff": "u",
    "dig": "4q:t:x: +answer +noall +nosearch +search +short",
    "du": "hks",
    "find": "-L -maxdepth -name -not -print -type",
    "free": "km",
    "grep": "EFceiqv",
    "head": "c:n: --bytes",
    "hexdump": "C",
    "hostname": "Ifis",
    "id": "Ggnru",
    "ifconfig": "a",
    "ip": "4",
    "ls": "1ALRadhlnrt",
    "mkdir": "m:p",
    "mv": "f",
    "nc": "lnp:uvw:z",
    "ping": "4W:c:nw: --line",
    "readlink": "f",
    "rm": "Rfr",
    "sed": "Ee:inr",
    "sort": "ru",
    "stat": "Lc:",
    "sysctl": "anw",
    "tail": "Fc:fn: --bytes --follow",
    "tar": "C:cf:mtx --directory --no-same-owner --no-same-permissions",
    "tee": "a",
    "tr": "ds",
    "uname": "amnorsv",
    "uniq": "c",
    "wc": "clw",
    "wget": (
        "O:ST:qt: --header --no-check-certificate --output-document --post-data --quiet"
        " --server-response --spider --timeout --tries"
    ),
}
"""Program → its short options in the form of getopt, where a colon follows each option that takes a
value, and then the options that are whole words.
"""
WHOLE_WORDS = {"find"}
"""The programs whose options with one dash are words, not groups of letters."""
UNCHECKED = {
    *(":", "[", "[[", "echo", "expr", "false", "kill", "killall", "printf", "test", "true"),
    *("apk", "apt", "apt-get", "mount", "mysql", "nslookup", "ps", "redis-cli"),
}
"""The programs whose words with a dash are data, and those that report their own limits."""
CHECKED = {*TOOLS, *CLIENTS, *SUPPORTED} - UNCHECKED


def ignored_options(words: list[str]) -> list[str]:
    """Return the options in a command that have no effect.

    >>> ignored_options(["grep", "-iA", "2", "error"]), ignored_options(["cut", "-dx", "-f", "-2"])
    (['-A'], [])
    >>> ignored_options(["curl", "-sm2", "--resolve", "web:80:10.0.0.1", "web"])
    ['--resolve']
    """
    name = words[0].rpartition("/")[2]
    if name not in CHECKED:
        return []
    return list(dict.fromkeys(_find_ignored_options(name, iter(words[1:]))))


def _find_ignored_options(name: str, words: Iterator[str]) -> Iterator[str]:
    supported = SUPPORTED.get(name, "").split()
    letters = "".join(part for part in supported if part[0] not in "-+")
    for word in words:
        is_query_option = name == "dig" and word.startswith("+")
        if word == "--":
            return
        if not (is_query_option or re.match(r"--?[A-Za-z]", word)):
            continue
        if is_query_option or word.startswith("--") or name in WHOLE_WORDS:
            option = word.partition("=")[0]
            if option not in supported:
                yield option
        else:
            yield from _find_ignored_letters(word, letters, words)


def _find_ignored_letters(group: str, supported: str, later_words: Iterator[str]) -> Iterator[str]:
    """Yield the unsupported options in a group such as `-iA`, and consume the group's value."""
    for end, letter in enumerate(group[1:], 2):
        if f"{letter}:" in supported:
            if end == len(group):
                next(later_words, "")  # the value is the next word
            break
        if not letter.isalpha():
            break
        if letter not in supported:
            yield f"-{letter}"
