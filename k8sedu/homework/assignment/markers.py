"""Find lines and metadata that are meant to hide something from students, but do not.

A marker is a line that contains, for example, `BEGIN HIDDEN TESTS`, in exactly these letters, as in
nbgrader. With any other spelling, the checks would be handed out. The louder a line is (capitals,
or `###` in code), the less it has to resemble a marker; an ordinary comment or heading counts only
if it consists of a marker's words and nothing else. In checks and answers, a label such as
`# hidden tests:` also counts if students would get the code that it labels.

>>> (
...     suggest_marker("### BEGIN HIDDEN TEST", is_code=True),
...     suggest_marker("# end solution", is_code=True),
... )
('BEGIN HIDDEN TESTS', 'END SOLUTION')
>>> (
...     suggest_marker("# begin your solution here", is_code=True),
...     suggest_marker("## Hidden tests", is_code=False),
... )
('', '')

Source: nbgrader 0.9, "Creating assignments"; Otter-Grader, "Notebook Format" of Otter Assign.
"""

import re
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.homework.assignment.notebook import (
    HIDDEN,
    REGIONS,
    SCHEME,
    SOLUTION,
    Cell,
    Notebook,
    NotebookError,
    Region,
    region_lines,
    visible,
)

NOUNS = {
    SOLUTION: ("SOLUTION", "SOLUTIONS", "SOLN", "SOL", "REFERENCESOLUTION", "HIDDENSOLUTION"),
    HIDDEN: (
        "HIDDEN",
        "HIDDENTEST",
        "HIDDENTESTS",
        "HIDDENTESTCASES",
        "HIDDENCHECKS",
        "HIDETESTS",
        "SECRETTESTS",
        "PRIVATETESTS",
        "TESTSHIDDEN",
    ),
    SCHEME: ("MARKSCHEME", "MARKINGSCHEME", "GRADINGSCHEME", "RUBRIC"),
}
"""Region → what authors may call it, in capitals and without spaces."""
VERBS = {
    "BEGIN": "BEGIN",
    "BEGINNING": "BEGIN",
    "START": "BEGIN",
    "END": "END",
    "ENDS": "END",
    "STOP": "END",
}
FILLERS = ("OF", "THE")
CHINESE = re.compile(
    r"(?:开始|结束)(?:隐藏|解答|答案)\w{0,2}|(?:隐藏|解答|答案)\w{0,2}(?:开始|结束)"
)
"""Matches "begin" or "end" together with "hidden", "solution" or "answer", in Chinese."""
OTHER_TOOLS = re.compile(
    r"BEGIN (?:QUESTION|TESTS?|PROMPT|ANSWER|ASSIGNMENT|TEST CONFIG)|ASSIGNMENT CONFIG"
    r"|(?:HASHED )?AUTOTEST\b.*"
)
OTTER_COMMENTS = re.compile(r"SOLUTION(?: NO PROMPT)?|HIDDEN(?:[ _-]*(?:TESTS?|CHECKS?))?|IGNORE")
"""Otter hides a line or a cell that has one of these comments."""
AFTER_LABEL = (
    r"(?: (?:below|follows?|only|(?:from |go |starts? |begins? )?here))?(?:\s*[:(].*|\s+\d+)?"
)
"""What may follow a label: "below" or "start here", and then ": …", "(…)" or a number."""
LABELS = {
    HIDDEN: re.compile(
        r"(?i:(?:hidd?en|secret|private)[ _-]*(?:unit )?"
        rf"(?:test[ _-]?cases?|tests?|checks?|cases?|assert(?:ion)?s?)|隐藏的?(?:测试|检查))(?i:{AFTER_LABEL})"
    ),
    SOLUTION: re.compile(
        r"(?i:(?:(?:reference|model|sample|hidden) )?solutions?|参考(?:答案|解答))"
        rf"(?i:{AFTER_LABEL})"
    ),
}
"""Region → the comments that announce it, such as "hidden tests below" or "model solution"."""
HARMLESS_LINE = re.compile(
    r"\s*(?:#.*|@.*|earned\(.*|(?:async def|def|class|import|from) .*|[)\]].*:|)"
)
"""Matches lines that may come between a label and its marker without giving anything away."""
STUB = re.compile(r"\s*(?:pass|raise NotImplemented.*|(?:\w+ = )?(?:\.\.\.|None))\s*(?:#.*)?")
"""Matches a placeholder such as `pass` or `x = ...`, which gives nothing away."""
DOCSTRING = re.compile(r"(?ms)^[ \t]*r?(\"{3}|'{3}).*?\1")
HIDING_TAGS = {
    "solution": SOLUTION,
    "solutions": SOLUTION,
    "hidden": HIDDEN,
    "hiddentests": HIDDEN,
    "hiddenchecks": HIDDEN,
    "removecell": None,
    "removeinput": None,
    "instructor": None,
    "instructoronly": None,
    "otterignore": None,
    "otterassignsolutioncell": SOLUTION,
}
"""A cell tag that looks as if it hid something → the region that really does so, if any."""
FLAGS = ("solution", "grade", "locked")
EXPECTED = f"### {SOLUTION.begin} or ### {HIDDEN.begin}"


def faults(notebook: Notebook) -> Iterator[str]:
    """Yield one sentence for everything in a notebook that only looks like a marker."""
    pairs = zip(notebook.cells, notebook.data["cells"], strict=True)
    for number, (cell, raw) in enumerate(pairs, 1):
        cell_name = f"cell {number}" + (f" ({cell.grade_id})" if cell.grade_id else "")
        metadata = raw.get("metadata") if isinstance(raw.get("metadata"), dict) else {}
        for fault in (
            *find_marker_faults(cell),
            *_find_tag_faults(cell, metadata),
            *_find_metadata_faults(cell, metadata),
        ):
            yield f"{cell_name} {fault}"


def find_marker_faults(cell: Cell) -> Iterator[str]:
    """Yield the first fault in the lines of a cell; the matching END would only repeat it."""
    is_code = cell.kind != "markdown"
    try:
        visible_lines = set(visible(cell).split("\n"))
    except NotebookError:
        visible_lines = set()
    lines = cell.source.split("\n")
    for number, line in enumerate(lines, 1):
        if any(region.begin in line or region.end in line for region in REGIONS):
            continue
        quoted = f"{line.strip()[:60]!r} on line {number}"
        if marker := suggest_marker(line, is_code=is_code):
            yield f"has {quoted}, which is not a marker and hides nothing; write ### {marker}"
            return
        if line in visible_lines and _is_of_another_tool(line, is_code=is_code):
            yield f"has {quoted}, which k8sedu does not treat as a marker; remove it or use {EXPECTED}"
            return
        if line in visible_lines and (region := _find_unmarked_region(cell, line, lines[number:])):
            yield (
                f"has {quoted}, which is not a marker, so students would get that code; remove the"
                f" comment, or put the code between ### {region.begin} and ### {region.end}"
            )
            return
    if _has_overlapping_regions(cell.source):
        yield "has two marked regions that overlap, expected one to end before the other begins"


def _find_unmarked_region(cell: Cell, line: str, below: Sequence[str]) -> Region | None:
    """Return the region that a comment names, if the code that it labels is not marked."""
    if cell.kind != "code" or not (cell.grade or cell.solution) or "#" not in line:
        return None
    text, _ = _extract_comment(line, is_code=True)
    # Outside of checks, the word alone may be about anything, such as a hidden layer.
    text = "hidden tests" if cell.is_test and text.lower() == "hidden" else text
    region = next((region for region, label in LABELS.items() if label.fullmatch(text)), None)
    if region is None:
        return None
    if not line.lstrip().startswith("#"):
        return region if region is HIDDEN else None  # `x = solve(a, b)  # solution` is a remark
    for next_line in DOCSTRING.sub("", "\n".join(below)).split("\n"):
        if any(marked.begin in next_line for marked in REGIONS) or STUB.fullmatch(next_line):
            break
        if not HARMLESS_LINE.fullmatch(next_line):
            return region
    return None


def suggest_marker(line: str, *, is_code: bool) -> str:
    """Return the marker that a line resembles, or an empty string."""
    text, is_banner = _extract_comment(line, is_code=is_code)
    is_loud = is_banner or text.isupper()
    if is_banner and CHINESE.fullmatch(text.replace(" ", "")):
        return (HIDDEN if "隐藏" in text else SOLUTION).begin
    # The leading words, up to any other punctuation. `[^\W_]` is a letter or a digit.
    head = re.match(r"[^\W_]+(?:[\s_:.-]+[^\W_]+)*", text)
    if head is None or not (is_loud or head[0] == text):
        return ""
    words = re.findall(r"[^\W_]+", head[0].upper())
    # "Start the solution" and "end of the solution" are ordinary remarks.
    if is_loud or (VERBS.get(words[0]) == "BEGIN" and "OF" in words):
        words = [word for word in words if word not in FILLERS]
    # A loud marker may be followed by a remark, such as the question's name.
    word_counts = range(min(len(words), 4), 0, -1) if is_loud else (len(words),)
    for count in word_counts:
        if count < len(words) and words[count - 1] in ("HIDDEN", "SOL"):  # "start hidden services"
            continue
        if marker := _match_marker("".join(words[:count]), is_loud=is_loud):
            return marker
    return ""


def _extract_comment(line: str, *, is_code: bool) -> tuple[str, bool]:
    """Return the words of a comment or of a line of text without their decoration, and whether the
    comment begins with ###.
    """
    line = unicodedata.normalize("NFKC", line)
    # Category Cf has the invisible characters, such as the zero-width space.
    line = "".join(letter for letter in line if unicodedata.category(letter) != "Cf")
    is_banner = is_code and "###" in line
    if is_code and "#" in line:
        line = line.partition("#")[2]
    elif is_code and not re.fullmatch(r"\s*(?://|%|<!--|=+)?[A-Za-z ]+(?:-->|=+)?\s*", line):
        # Code without "#" counts only if it is bare words, or a comment of another language.
        return "", False
    # From the first letter or digit to the last.
    inner = re.search(r"[^\W_](?:.*[^\W_])?", line[:200])
    return (inner[0] if inner else ""), is_banner


def _match_marker(letters: str, *, is_loud: bool) -> str:
    """Return the marker whose verb and noun these letters are, in either order."""
    if len(letters) > 30:
        return ""
    # The spaces are gone, so try every split that leaves at least three letters on each side.
    for cut in range(3, len(letters) - 2):
        front = letters[:cut]
        back = letters[cut:]
        orders = [(front, back), (back, front)] if is_loud else [(front, back)]
        for verb, noun in orders:
            if (side := _match_verb(verb, is_loud=is_loud)) and (region := _match_region(noun)):
                return f"{side} {region.name}"
    return ""


def _match_verb(word: str, *, is_loud: bool) -> str:
    """Return BEGIN or END for a word that means one of them, otherwise an empty string."""
    # END allows only swapped letters, since one wrong letter gives words such as "send" and "and".
    if word in VERBS or word in ("EDN", "NED"):
        return VERBS.get(word, "END")
    return "BEGIN" if is_near(word, "BEGIN") and (is_loud or word != "BEING") else ""


def _match_region(word: str) -> Region | None:
    for region, nouns in NOUNS.items():
        if any(is_near(word, noun) for noun in nouns):
            return region
    return None


def is_near(word: str, right: str) -> bool:
    """Return whether a word differs from another only by case and a typo, or two in a long word.

    >>> is_near("Setpu", "setup"), is_near("hiden tset", "hidden test"), is_near("sets", "setup")
    (True, True, False)
    """
    max_typos = min(len(right) // 5, 2)  # one typo from five letters on, and two from ten
    return _is_within_typos(word.casefold(), right.casefold(), max_typos)


def _is_within_typos(word: str, target: str, typos: int) -> bool:
    """Return whether at most this many typos turn one word into the other."""
    if word == target or not typos or abs(len(word) - len(target)) > typos:
        return word == target
    index = next(
        (index for index, (a, b) in enumerate(zip(word, target, strict=False)) if a != b), None
    )
    if index is None:
        # One is a prefix of the other, and the difference in length was checked above.
        return True
    word = word[index:]
    target = target[index:]
    # The first letter that differs is extra, missing or wrong.
    repairs = [(word[1:], target), (word, target[1:]), (word[1:], target[1:])]
    if word[:2][::-1] == target[:2]:  # two letters are swapped
        repairs.append((word[2:], target[2:]))
    return any(_is_within_typos(*repaired, typos - 1) for repaired in repairs)


def _is_of_another_tool(line: str, *, is_code: bool) -> bool:
    text, is_banner = _extract_comment(line, is_code=is_code)
    if not is_code:
        return bool(OTHER_TOOLS.fullmatch(text)) or line.lstrip().startswith("**SOLUTION")
    if is_banner and text.upper().startswith("HIDDEN"):
        text = text.upper()
    return bool(OTHER_TOOLS.fullmatch(text) or OTTER_COMMENTS.fullmatch(text))


def _has_overlapping_regions(source: str) -> bool:
    try:
        spans = [span for region in REGIONS for span in region_lines(source, region)]
    except NotebookError:
        return False
    return any(a.start < b.start < a.stop < b.stop for a in spans for b in spans)


def _find_tag_faults(cell: Cell, metadata: Mapping[str, Any]) -> Iterator[str]:
    tags = metadata.get("tags")
    if not isinstance(tags, list) or cell.solution:
        return
    for tag in map(str, tags):
        letters = re.sub(r"[\W_]", "", unicodedata.normalize("NFKC", tag))
        regions = [region for name, region in HIDING_TAGS.items() if is_near(letters, name)]
        if regions and not any(region and region.begin in cell.source for region in regions):
            yield f"has the tag {tag!r}, but tags hide nothing; remove it or use {EXPECTED}"


def _find_metadata_faults(cell: Cell, metadata: Mapping[str, Any]) -> Iterator[str]:
    nbgrader = metadata.get("nbgrader")
    nbgrader = nbgrader if isinstance(nbgrader, dict) else {}
    for keys, names in ((metadata, ("nbgrader", "k8sedu")), (nbgrader, FLAGS)):
        for key in keys:
            for name in (name for name in names if key != name and is_near(key, name)):
                yield f"has {key!r} in its metadata, expected {name!r}"
    for flag in FLAGS:
        if nbgrader.get(flag) and nbgrader[flag] is not True:
            yield f"has {flag}: {nbgrader[flag]!r} in its metadata, expected true or false"
    for name in ("seed", "setup"):
        if cell.purpose != name and is_near(cell.purpose, name):
            yield f"is marked as {cell.purpose!r}, expected {name!r}"
