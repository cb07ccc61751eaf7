"""Make the outputs of two runs of a command comparable: ages, addresses and random names are
replaced by placeholders.
"""

import re
from collections.abc import Mapping

LETTERS = "bcdfghjklmnpqrstvwxz2456789"
AGE = r"(?:\d+[dhms]){1,2}"
PATTERNS = (
    (r"eyJ[\w-]+\.[\w-]+\.[\w-]+", "<jwt>"),
    (r"/tmp/(LIVE|MERGED|kubectl-edit)-\d+", r"/tmp/\1-<tmp>"),
    (r"\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?( ?[+-]\d{4}( UTC)?|Z)?", "<time>"),
    (
        (
            r"\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun),? +(\d+ )?\w{3} +(\d+ )?(\d{4} )?\d\d:\d\d:\d\d( UTC|"
            r" [+-]\d{4})?( \d{4})?"
        ),
        "<time>",
    ),
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "<uid>"),
    (r"\b[0-9a-f]{64}\b", "<sha256>"),
    (r"-----BEGIN [A-Z ]+-----[\w+/=\\\s]+?-----END [A-Z ]+-----", "<pem>"),
    (r"(too old resource version: \d+ )\(\d+\)", r"\1(<rv>)"),
    (r'("continue": "|continue=)[\w%+/=-]+', r"\1<continue>"),
    (r"(?<=\.)[0-9a-f]{16}\b", "<hex>"),
    (r'(resourceVersion\\?"?[:=] ?\\?"?|Resource Version: +)\d+', r"\1<rv>"),
    # Before the hashes, because the digits of some minutes also form a valid hash.
    (r"(?<=[a-z])-[23]\d{7}\b", "-<minute>"),
)
AFTER = (
    (rf"(?<=[a-z0-9>])-[{LETTERS}]{{5}}(?![\w-])", "-<rand>"),
    (r"\b(?!0\.0\.0\.0)\d{1,3}(\.\d{1,3}){3}\b", "<ip>"),
    (
        (
            r'(?<![\d-])3[012]\d{3}(?=/TCP|/UDP)|(?<=nodePort: )3[012]\d{3}|(?<=nodePort":'
            r" )3[012]\d{3}"
        ),
        "<nodeport>",
    ),
)
WAITING = re.compile(
    r"Waiting for (deployment|daemon ?set|statefulset|partitioned|\d+ pods)|[EWI]\d{4} \d\d:"
)
ROW = re.compile(
    r"(\S+  )?\S*<(rand>|hash:).*  |evicting pod |pod/\S+ evicted$|error when"
    r" evicting|[\w./-]+=[^ ]*$"
)


class Canon:
    """Called with the standard output and then the standard error of each step in order; numbers
    hashes by their first appearance.
    """

    def __init__(self, *, keeps_nodes: bool, names: Mapping[str, str] | None = None) -> None:
        self.keeps_nodes = keeps_nodes
        self.names = names or {}
        """Other text that differs in each run, such as the server's address → its placeholder."""
        self.hashes: dict[str, dict[str, int]] = {}

    def _hash(self, match: re.Match[str]) -> str:
        known = self.hashes.setdefault(match[1], {})
        return f"{match[1]}-<hash:{match[1]}-{known.setdefault(match[2], len(known) + 1)}>"

    def _words(self, text: str) -> str:
        for name, placeholder in self.names.items():
            text = text.replace(name, placeholder)
        for pattern, to in PATTERNS:
            text = re.sub(pattern, to, text)
        text = re.sub(
            rf"\b([a-z0-9][a-z0-9.-]*?)-([{LETTERS}]{{8,10}})(?![a-z0-9])", self._hash, text
        )
        for name, known in self.hashes.items():  # a pod-template-hash without a name
            for letters, number in known.items():
                text = re.sub(rf"(?<![\w-]){letters}\b", f"<hash:{name}-{number}>", text)
        for pattern, to in AFTER:
            text = re.sub(pattern, to, text)
        return text if self.keeps_nodes else re.sub(r"\bnode-[123]\b", "<node>", text)

    def __call__(self, text: str, *, is_watch: bool = False) -> str:
        """Return an output with placeholders; the output of a watch keeps its order."""
        lines = [_aged(line) for line in self._words(text).split("\n") if not WAITING.match(line)]
        start = 0
        while start < len(lines) and not is_watch:  # rows with random names are in a random order
            end = start
            while end < len(lines) and ROW.match(lines[end]):
                end += 1
            lines[start:end] = sorted(lines[start:end])
            start = end + 1
        return "\n".join(lines)


def _aged(line: str) -> str:
    minutes = r"\d+m\b" if "cpu" in line else r"\d+m\d+m"  # 100m may be an amount of CPU
    line = re.sub(rf"""(?<!for )(?<![\w=:.'"-])(?!{minutes}){AGE}(?![\w'"-])""", "<age>", line)
    line = re.sub(rf'^(\s+)"{AGE}"(,?)$', r'\1"<age>"\2', line)
    line = re.sub(rf'("cells":\[[^\]]*)"{AGE}"', r'\1"<age>"', line)
    line = re.sub(
        r"<age> \(x\d+ over <age>\)", "<age>", re.sub(r"\b\d+(\.\d+)?(ms|µs)\b", "<age>", line)
    )
    return re.sub(r" +(?=\t)", "", re.sub(r"(?<!^[+-])(?<=\S) {2,}", "  ", line.rstrip()))
