"""Find the student in a file name that people chose, or in the name of a GitHub repository.

Students join their number, their name and other words in any order, with any separator or none.
A name identifies a student only if everything in it that names someone agrees. Otherwise the
possible students are reported, because a wrong match gives one student the grade of another.

>>> names = FileNames([Student("20260001", "张三"), Student("20260002", "李四")])
>>> names.read("作业1_张三20260001")
Reading(students=('20260001',), is_sure=True, is_contradicted=False)
>>> names.read("20260001-李四").students
('20260001', '20260002')

Source: GitHub Docs, "Create an individual assignment" (a repository is named PREFIX-USERNAME).
Left out: Chinese names in pinyin, unless the class list has them.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.homework.submissions.students import (
    ACCOUNTS,
    Student,
    plain_letters,
    rotate_words,
    strip_leading_zeros,
    two_letters,
)

MIN_ID_DIGITS = 4
"""Minimum number of digits that identify a student. A shorter number may count anything."""
WORDS_MAX = 8
"""Maximum number of words, or of Chinese characters, in a student's name."""

_HAN = "\u3400-\u9fff"
_WORD = re.compile(rf"[{_HAN}]|[^\W\d_{_HAN}]+(?:\d{{1,3}}(?!\d))?|\d+")
"""Matches one Chinese character, letters with up to three digits (`ada01`), or a number."""
_GENERIC_WORD = re.compile(
    r"\(\d{1,2}\)|第?[\d一二三四五六七八九十]{1,2}[次周章班]"
    r"|(?:作业|作業|实验|實驗|报告|练习|习题|最终版?|修改版?|副本|提交|补交)"
    r"(?:\d{1,2}(?!\d)|[一二三四五六七八九十])?"
    r"|(?<![^\W\d_\u3400-\u9fff])(?:hw|homework|assignment|exercise|lab|ps|pset|week|version|v"
    r"|final|solutions?|submission|answers?|copy|late|new|main|master)"
    r"(?:[ _-]?\d{1,2}(?!\d))?(?![^\W\d_\u3400-\u9fff])"
)
"""Matches words that describe the work, not the student."""


class Reading(NamedTuple):
    """The ids of the students whom a name may mean."""

    students: tuple[str, ...] = ()
    is_sure: bool = False
    """True if the name identifies exactly one student."""
    is_contradicted: bool = False
    """True if the name also has a number or a name that is not this student's."""


class _Mention(NamedTuple):
    """A part of a file name that is the id or the name of one or more students."""

    start: int
    end: int
    students: frozenset[str]


class FileNames:
    """Reads the names of all files that one class has submitted."""

    def __init__(
        self, listed: Sequence[Student], names: Iterable[str] = (), assignment: str = ""
    ) -> None:
        """Index the students. Words that most of the `names` share do not name anyone."""
        self._students = {student.id: student for student in listed}
        self._ids: dict[str, set[str]] = defaultdict(set)
        self._names: dict[str, set[str]] = defaultdict(set)
        for student in listed:
            for key in _ids_of(student):
                self._ids[key].add(student.id)
            for name in rotate_words(student.name) if student.name else ():
                self._names[plain_letters(name)].add(student.id)
                self._names[two_letters(name)].add(student.id)
        self._accounts = {
            _normalize_name(student.others["GitHub"]): student.id
            for student in listed
            if "GitHub" in student.others
        }
        normalized_names = set(map(_normalize_name, names))
        self._shared_words = _find_common_texts(
            [set(_WORD.findall(name)) for name in normalized_names], min_count=2
        )
        self._shared_words |= set(_WORD.findall(_normalize_name(assignment)))
        self._shared_prefixes = _find_common_texts(
            [set(_list_prefixes(name)) for name in normalized_names], min_count=1
        )
        self._classroom_prefixes = self._find_classroom_prefixes(normalized_names)

    def _find_classroom_prefixes(self, names: set[str]) -> list[str]:
        """Return the prefixes after which most names continue with a listed GitHub username."""
        match_counts = {
            prefix: sum(name.removeprefix(prefix) in self._accounts for name in names)
            for prefix in ("", *self._shared_prefixes)
        }
        best_count = max(match_counts.values())
        # Files that `collect` has named after ids may match usernames by coincidence.
        named_by_id = names & set(map(_normalize_name, self._students))
        if best_count <= len(named_by_id):
            return []
        return [prefix for prefix, count in match_counts.items() if count == best_count]

    def endings(self, name: str) -> list[str]:
        """Return the name without each prefix that most names share, the longest ending first."""
        text = _normalize_name(name)
        return [
            text[len(prefix) :]
            for prefix in _list_prefixes(text)
            if prefix in self._shared_prefixes
        ]

    def repository(self, name: str) -> Reading | None:
        """Return the owner of a repository, or None if the name is not from GitHub Classroom."""
        text = _normalize_name(name)
        users = [
            text[len(prefix) :] for prefix in self._classroom_prefixes if text.startswith(prefix)
        ]
        owners = sorted({self._accounts[user] for user in users if user in self._accounts})
        if owners:
            return Reading(tuple(owners), len(owners) == 1)
        if not users or text in users or text in self._ids:
            return None
        # `ada-1` and `ann-lee` may be strangers, although `ada` and `lee` are listed.
        return self.read(name)._replace(is_sure=False)

    def read(self, name: str) -> Reading:
        """Return the students whose ids or names are part of a file name."""
        text = _normalize_name(name)
        generic_positions = {
            position for match in _GENERIC_WORD.finditer(text) for position in range(*match.span())
        }
        words = list(_WORD.finditer(text))
        mentions = [
            mention
            for mention in _drop_nested_mentions(list(self._find_mentions(text, words)))
            if not generic_positions.issuperset(range(mention.start, mention.end))
        ]
        parts = [text[mention.start : mention.end] for mention in mentions]
        if all(part.isdecimal() and len(part) < MIN_ID_DIGITS for part in parts):
            return Reading()
        in_all_mentions = frozenset.intersection(*(mention.students for mention in mentions))
        if len(in_all_mentions) != 1:
            in_any_mention = frozenset.union(*(mention.students for mention in mentions))
            return Reading(tuple(sorted(in_all_mentions or in_any_mention)))
        explained_positions = generic_positions.union(
            *(range(mention.start, mention.end) for mention in mentions)
        )
        other_words = [word[0] for word in words if word.start() not in explained_positions]
        (student,) = in_all_mentions
        return self._assess_match(self._students[student], text, parts, other_words)

    def _find_mentions(self, text: str, words: Sequence[re.Match[str]]) -> Iterator[_Mention]:
        """Yield each run of consecutive words that is a student's id or name."""
        letters = [plain_letters(word[0]) for word in words]
        for first, word in enumerate(words):
            for last in range(first, min(first + WORDS_MAX, len(words))):
                part = text[word.start() : words[last].end()]
                students = self._ids.get(strip_leading_zeros(part) or part, set())
                students = students | self._names.get("".join(letters[first : last + 1]), set())
                if students:
                    yield _Mention(word.start(), words[last].end(), frozenset(students))

    def _assess_match(
        self, student: Student, text: str, parts: Sequence[str], other_words: Sequence[str]
    ) -> Reading:
        """Decide whether the rest of a file name may belong to someone who is not listed.

        `parts` are the pieces of `text` that name the student; `other_words` are unexplained.
        """
        distinctive_words = [word for word in other_words if word not in self._shared_words]
        has_student_number = any(sum(map(str.isdecimal, part)) >= MIN_ID_DIGITS for part in parts)
        if has_student_number:
            # Two or three further Chinese characters may be another person's name.
            is_name = len(re.findall(f"[{_HAN}]", "".join(distinctive_words))) in (2, 3)
            is_chinese = bool(re.match(f"[{_HAN}]", student.name))
            names_another = is_name and is_chinese and len(set(parts)) == 1
            return Reading((student.id,), is_sure=not names_another, is_contradicted=names_another)
        # A number that is as long as the student's own may be another student's.
        lengths = {len(key) for key in (student.id, *student.others.values()) if key.isdecimal()}
        if any(
            word.isdecimal() and len(word) >= MIN_ID_DIGITS and len(word) in lengths
            for word in distinctive_words
        ):
            return Reading((student.id,), is_contradicted=True)
        has_full_name = any(self._is_whole_name(part, text, student) for part in parts)
        return Reading(
            (student.id,), has_full_name or all(word.isdecimal() for word in distinctive_words)
        )

    def _is_whole_name(self, part: str, text: str, student: Student) -> bool:
        """Return True if a part is a full name. A login may be a part of someone else's name, and
        so may 张三 if another character touches it.
        """
        if re.match(f"[{_HAN}]", part):
            return bool(re.search(f"(?<![{_HAN}]){re.escape(part)}(?![{_HAN}])", text))
        return " " in student.name and student.id in self._names.get(plain_letters(part), ())


def _normalize_name(name: str) -> str:
    return normalize("NFKC", name).casefold()


def _ids_of(student: Student) -> set[str]:
    """Return a student's numbers, logins and email address, as `_find_mentions` looks them up."""
    other_ids = (value for key, value in student.others.items() if key not in ACCOUNTS)
    ids = (student.id, student.email, student.email.partition("@")[0], *other_ids)
    github = student.others.get("GitHub", "")
    return {strip_leading_zeros(key) or _normalize_name(key) for key in (*ids, github) if key}


def _list_prefixes(name: str) -> list[str]:
    """Return the beginnings that end with a hyphen: `hw-` and `hw-1-` for `hw-1-ada`."""
    return [name[: match.end()] for match in re.finditer("-", name)]


def _find_common_texts(text_sets: Sequence[set[str]], *, min_count: int) -> set[str]:
    """Return the texts that are in more than half of the sets, and in at least `min_count`."""
    counts = Counter(text for texts in text_sets for text in texts)
    return {
        text for text, count in counts.items() if count * 2 > len(text_sets) and count >= min_count
    }


def _drop_nested_mentions(mentions: Sequence[_Mention]) -> list[_Mention]:
    """Leave out each mention that is inside another one, as 张三 is in 张三丰."""
    return [
        mention
        for mention in mentions
        if not any(
            other is not mention and other.start <= mention.start and mention.end <= other.end
            for other in mentions
        )
    ]
