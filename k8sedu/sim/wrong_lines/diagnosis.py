"""Find out what is wrong with a line, by letting the lab try lines that are like it."""

from collections.abc import Callable, Iterable, Iterator
from functools import cache
from itertools import chain, islice

from k8sedu.errors import K8sEduError, RefusalError
from k8sedu.language import LANGUAGES, Words, using_language
from k8sedu.limits import Limit
from k8sedu.sim.grammar import has_time, parse_time, split_script
from k8sedu.sim.other_models import find_counterpart
from k8sedu.sim.phrases import explain_waiting
from k8sedu.sim.wrong_lines.mistakes import Mistake, Problem, describe_limit
from k8sedu.sim.wrong_lines.repairs import CHINESE, list_repairs, narrow_characters, translate_words
from k8sedu.sim.wrong_lines.samples import Line, Repertoire, count_shared_words
from k8sedu.text.spelling import nearest

MAX_SUGGESTIONS = 2
MAX_REPAIRS = 150
"""How many versions of a line are tried. Nearly all fail before anything is simulated."""
MAX_SUGGESTION_LENGTH = 200


class RefusedInRunError(K8sEduError):
    """The model refuses a valid line at its time, as Raft refuses a write without a leader."""


class Diagnosis:
    """The search for the mistake in a line of one lab, at one moment."""

    def __init__(self, repertoire: Repertoire, try_line: Callable[[str], K8sEduError | None]):
        """`try_line` runs a line without keeping it, and returns its error, if any."""
        self._repertoire = repertoire
        self._try_line = try_line
        self._find_error = cache(try_line)
        self._typed = ""

    def works(self, line: str) -> bool:
        """Return whether the lab would run a line."""
        return bool(line) and self._find_error(line) is None

    def make_usable(self, line: str) -> str:
        """Return a line if it works, or else with a later time if that helps, or else nothing."""
        if not line or len(line) > MAX_SUGGESTION_LENGTH:
            return ""
        if isinstance(self._find_error(line), RefusedInRunError) and not has_time(line):
            line = f"at {self._repertoire.soon} {line}"
        return line if self.works(line) else ""

    def find_mistake(self, text: str, error: K8sEduError) -> Mistake:
        """Return the mistake in a text, for which the lab has raised this error."""
        lines = split_script(text)
        if len(lines) > 1:
            text = next((line for line in lines[:MAX_REPAIRS] if not self.works(line)), text)
            error = self._find_error(text) or error
        text = self._typed = text.strip()
        mistake = self._diagnose(text, error)
        if limit := _find_limit(error):
            typed = text if mistake.problem in (Problem.MISSING, Problem.WORD) else mistake.typed
            mistake = Mistake(Problem.LIMIT, typed, mistake.suggestions, describe_limit(limit))
        return mistake._replace(suggestions=mistake.suggestions or self._suggest_anything(text))

    def _diagnose(self, text: str, error: K8sEduError) -> Mistake:
        line = self._repertoire.split(text)
        if isinstance(error, RefusalError):
            suggestions = self._keep_working([" ".join([*line.sender, *line.command])])
            return Mistake(Problem.REFUSED, text, suggestions, self._word_refusal(text))
        wide = next((sign for sign in text if sign.strip() and narrow_characters(sign) != sign), "")
        if wide:
            return Mistake(Problem.WIDE_CHARACTER, wide, self._mend(narrow_characters(text)))
        # A value may be Chinese, so an argument is to blame only if its translation helps.
        chinese = max(CHINESE.findall(text), key=len, default="")
        if chinese and (CHINESE.search(line.verb) or self.works(translate_words(text))):
            return Mistake(Problem.CHINESE_WORD, chinese, self._mend(translate_words(text)))
        if text.count('"') % 2:
            closed = self._keep_working([f'{text}"'])
            return Mistake(Problem.OPEN_QUOTE, text, closed or self._mend(text.replace('"', "")))
        return self._diagnose_line(line)

    def _mend(self, text: str) -> tuple[str, ...]:
        """Return a line if it works, and otherwise the suggestions for its own mistake."""
        line = self._repertoire.split(text)
        return self._keep_working([text]) or self._diagnose_line(line).suggestions

    def _diagnose_line(self, line: Line) -> Mistake:
        whole = line.write(line.command)
        if line.time and (mistake := self._check_time(line)):
            return mistake
        if not line.command:
            examples = (self._repertoire.split(text).command for text in self._repertoire.examples)
            return Mistake(Problem.MISSING, whole, self._keep_working(map(line.write, examples)))
        if line.sender and self.works(unsent := line._replace(sender=()).write(line.command)):
            return Mistake(Problem.WORD, line.sender[0], (unsent,))
        if line.verb not in self._repertoire.list_verbs():
            return self._diagnose_verb(line)
        repairs = islice(list_repairs(line, self._repertoire), MAX_REPAIRS)
        for repair in repairs:
            if suggestions := self._keep_working([line.write(repair.command)]):
                return Mistake(repair.problem, repair.typed, suggestions)
        return Mistake(Problem.OTHER, whole, self._suggest_verb(line.verb, whole))

    def _check_time(self, line: Line) -> Mistake | None:
        """Return the mistake in a line's `at TIME`, if there is one."""
        typed = " ".join(line.time[1:])
        rest = " ".join([*line.sender, *line.command])
        timed = [f"at {self._repertoire.soon} {rest}", rest]
        try:
            time_us = parse_time(typed)
        except K8sEduError:
            # In `at crash n1`, the time is missing.
            suggestions = self._keep_working([*timed, f"{typed} {rest}".strip()] if typed else [])
            return Mistake(
                Problem.TIME if typed else Problem.MISSING, typed or line.time[0], suggestions
            )
        if not self.make_usable(rest):
            return None
        if not self.works(timed[0]) and self.works(rest):  # the lab has no clock
            return Mistake(Problem.SURPLUS, " ".join(line.time), (rest,))
        problem = Problem.PAST if time_us < self._repertoire.now_us else Problem.TIME
        return Mistake(problem, typed, self._keep_working(timed))

    def _diagnose_verb(self, line: Line) -> Mistake:
        """Return the mistake in a line whose first word the lab does not have."""
        repertoire = self._repertoire
        typed, *arguments = line.command
        command = " ".join(line.command)
        if explain_waiting(command):
            timed = (f"at {repertoire.soon} {example}" for example in repertoire.examples)
            if suggestions := self._keep_working(timed):
                return Mistake(Problem.WAITING, typed, suggestions)
            return Mistake(Problem.UNKNOWN_WORD, typed)
        if typed in repertoire.names and self.works(sent := line.write([f"{typed}:", *arguments])):
            return Mistake(Problem.MISSING, command, (sent,))
        verb = nearest(typed[:MAX_SUGGESTION_LENGTH], repertoire.list_verbs())
        lab, forms = find_counterpart(repertoire.system, command)
        if lab:
            lines = (text for form in forms for text in repertoire.fill_form(form, command))
            same_arguments = (" ".join([form.split()[0], *arguments]) for form in forms)
            suggestions = self._keep_working(chain(same_arguments, lines), most=1)
            # A line for the same purpose here makes the other lab irrelevant.
            is_at_home = suggestions and line.verb != "kubectl"
            problem = Problem.UNKNOWN_WORD if is_at_home else Problem.OTHER_LAB
            return Mistake(problem, typed, suggestions, lab)
        suggestions = self._keep_working([line.write([verb, *arguments])] if verb else [])
        # `lock` resembles `block`, but few people mistype the first letter and the arguments.
        if not suggestions and verb[:1] == line.verb[0]:
            suggestions = self._mend(line.write([verb, *arguments]))
        return Mistake(Problem.UNKNOWN_WORD, typed, suggestions)

    def _suggest_verb(self, verb: str, typed: str) -> tuple[str, ...]:
        return self._keep_working(self._repertoire.list_samples(verb, typed))

    def _suggest_anything(self, typed: str) -> tuple[str, ...]:
        """Return the examples that are most like a line. A task may allow none of them."""
        repertoire = self._repertoire
        examples = sorted(repertoire.examples, key=lambda line: -count_shared_words(line, typed))
        return self._keep_working(chain(examples, self.list_one_line_per_verb()))

    def list_one_line_per_verb(self) -> Iterator[str]:
        """Yield a line that works for each verb that has one."""
        for verb in self._repertoire.list_verbs():
            yield from self._keep_working(self._repertoire.list_samples(verb, ""), most=1)

    def _keep_working(self, lines: Iterable[str], most: int = MAX_SUGGESTIONS) -> tuple[str, ...]:
        """Return the first few lines that work."""
        working: dict[str, None] = {}
        for line in lines:
            if line != self._typed and (usable_line := self.make_usable(line)):
                working[usable_line] = None
            if len(working) == most:
                break
        return tuple(working)

    def _word_refusal(self, text: str) -> Words:
        """Return a lab's own reason in both languages. It words a refusal in the current one."""
        reasons = []
        for code in LANGUAGES:
            with using_language(code):
                reasons.append(str(self._try_line(text)))
        return Words(*reasons)


def _find_limit(error: BaseException | None) -> Limit | None:
    """Return the limit that has caused an error, even if a parser has raised its own instead."""
    while error is not None and getattr(error, "limit", None) is None:
        error = error.__context__
    return getattr(error, "limit", None)
