"""Put our line into a comment on a platform, and keep what a teacher has written there.

The line has no marker, because students read it. It is recognized by its content: the points for
each question, followed by sentences that the record can account for. Any other text stays, even on
the same line.

Source: Moodle, mod/assign/feedback/comments/locallib.php. A comment is HTML, which the editor
rewrites whenever a teacher saves it.
"""

import re
from collections.abc import Collection, Sequence
from html import escape, unescape
from typing import NamedTuple

from k8sedu.homework.marking.late import PENALTY
from k8sedu.homework.marking.manual_points import BONUS_REASON, REASON
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record import not_counted
from k8sedu.homework.record.facts import WHOLE_CLASS, Decision, Verdict
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.export import comment, format_scores, list_comments
from k8sedu.language import Words

_TOKEN = re.compile(r"(?P<tag></?[A-Za-z][^<>]*>)|&#?\w+;|.", re.DOTALL)
"""Matches a tag, an entity or a character."""
_LINE_BREAK = re.compile(r"</?(?:p|br|div|li|h\d|td)\b", re.IGNORECASE)
_NUMBER = r"[-+]?\d+(?:\.\d+)?"
_DELAY = rf"{_NUMBER}\s*(?:minutes?|hours|分钟|小时)"
_FILE = r"[^;\n]*?(?:\.ipynb|_assignsubmission_file)(?:\s+\([\d\s:-]+\))?"
_DERIVED_NOTES: dict[Words, tuple[str, ...]] = {
    PENALTY: (_DELAY, r"\d+%"),
    not_counted.EARLIER_WORK: (),
    not_counted.BORROWED: (),
    not_counted.REPLACED: (_FILE,),
    not_counted.WITHDRAWN: (_FILE,),
    not_counted.UNUSED_FILE: (_FILE,),
    not_counted.MISSING_QUESTION: (r"[\w., -]+?",),
}
"""The notes that the record does not store, each with the patterns for its values."""


class Past(NamedTuple):
    """What an earlier export may have said about a student."""

    results: Sequence[Result] = ()
    reasons: Collection[str] = ()
    """The graders' reasons and comments, even withdrawn ones."""
    notes: Collection[str] = ()
    """The notes on any of the student's submissions."""


def recall_past(store: Store, student: str) -> Past:
    """Return a student's earlier results, and the sentences that have belonged to any of them."""
    facts = store.facts
    decisions = [*facts.decisions_for(student), *facts.select(Decision, student, WHOLE_CLASS)]
    notes = {note for verdict in facts.select(Verdict, student) for note in verdict.result.notes}
    return Past(store.history(student), {decision.why for decision in decisions}, notes)


def update_comment(html: str, result: Result, past: Past) -> str:
    """Return a comment with the line for this result in place of an earlier one, or else below the
    teacher's text.
    """
    line = escape(comment(result), quote=False)
    if not html.strip():
        return line
    tokens = list(_TOKEN.finditer(html))
    # Each character of the text remembers its token, so that the tags around it can stay.
    characters = [(letter, token) for token in tokens for letter in _read_token(token)]
    text = "".join(letter for letter, _ in characters)
    own = _find_own_line(text, past._replace(results=[result, *past.results]))
    if own is None:
        return f"{html}\n<p>{line}</p>"
    start = characters[own.start()][1].start()
    end = characters[own.end() - 1][1].end()
    tags = (token[0] for token in _TOKEN.finditer(html, start, end) if _is_markup(token, html))
    return f"{html[:start]}{line}{''.join(tags)}{html[end:]}"


def update_paragraph(text: str, new: str, past: Past) -> str:
    r"""Return a comment in plain text with a grader's paragraph in place of an earlier one.

    >>> update_paragraph("Vague.\nSee me.", "Good.", Past(reasons={"Vague."}))
    'Good.\nSee me.'
    """
    for sentence in sorted(filter(str.strip, {new, *past.reasons}), key=len, reverse=True):
        if old := re.search(rf"^{_match_words(sentence)}(?=\s*$)", text, re.MULTILINE):
            return f"{text[: old.start()]}{new}{text[old.end() :]}"
    return f"{text}\n\n{new}" if text.strip() else new


def _read_token(token: re.Match[str]) -> str:
    """Return the text that a browser shows for a token."""
    if token["tag"]:
        return "\n" if _LINE_BREAK.match(token[0]) else ""
    return unescape(token[0])


def _is_markup(token: re.Match[str], html: str) -> bool:
    """Return True for a tag that needs its counterpart, unlike the `<module>` of a traceback."""
    name = re.match(r"</?(\w+)", token[0])
    return name is not None and f"</{name[1]}>" in html


def _find_own_line(text: str, past: Past) -> re.Match[str] | None:
    """Return the last match that fills a line, or else the last one with points that the student
    has really had. A teacher may write `q1: 3/4 would be fair`.
    """
    scores = {
        r",\s+".join(rf"{re.escape(part.id)}:\s+{_NUMBER}/{_NUMBER}" for part in result.questions)
        for result in past.results
        if result.questions
    }
    if not scores:
        return None
    any_scores = "|".join(sorted(scores, key=len, reverse=True))
    pattern = rf"(?P<scores>{any_scores})(?:;\s+(?:{_match_sentence(past)}))*"
    matches = list(re.finditer(pattern, text))[::-1]
    lines = {line.strip() for line in text.splitlines()}
    real_scores = set(map(format_scores, past.results))
    # A teacher may well write the points of a single question in our form.
    whole = (match for match in matches if match[0] in lines and "," in match["scores"])
    real = (match for match in matches if " ".join(match["scores"].split()) in real_scores)
    return next(whole, None) or next(real, None)


def _match_sentence(past: Past) -> str:
    """Return a pattern for any sentence that has followed the points."""
    known = {sentence for result in past.results for sentence in list_comments(result)}
    known_sentence = _match_any([*known, *past.notes])
    known_reason = _match_any(past.reasons)
    reason = rf"(?:{known_reason}|[^;\n]*)"
    name = r"[\w.-]+"
    return "|".join(
        [
            # An earlier reason may have been longer than today's, and begin with it.
            rf"(?:{known_sentence})(?=\s*(?:;|\n|$))",
            *(_fill_template(words, name, _NUMBER, reason) for words in REASON),
            *(_fill_template(words, _NUMBER, reason) for words in BONUS_REASON),
            *(
                _fill_template(text, *values)
                for words, values in _DERIVED_NOTES.items()
                for text in words
            ),
            rf"{name}:\s+(?:{known_reason})",
            known_sentence,
        ]
    )


def _match_any(sentences: Collection[str]) -> str:
    """Return a pattern for the longest of these sentences that fits."""
    # A line of 0.9.0 is not escaped, so a browser reads parts of its sentences as HTML.
    as_shown = ("".join(map(_read_token, _TOKEN.finditer(sentence))) for sentence in sentences)
    longest_first = sorted(filter(str.strip, {*sentences, *as_shown}), key=len, reverse=True)
    return "|".join(map(_match_words, longest_first)) or "(?!)"


def _match_words(text: str) -> str:
    """Return a pattern for a text with any spaces and line breaks between its words."""
    return r"\s+".join(map(re.escape, text.split()))


def _fill_template(template: str, *patterns: str) -> str:
    return _match_words(template).replace(re.escape("{}"), "{}").format(*patterns)
