"""What a lab's prompt says to a wrong line and to `help`; see `k8sedu.sim.wrong_lines`."""

import warnings
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.sim.wrong_lines.diagnosis import Diagnosis, RefusedInRunError
from k8sedu.sim.wrong_lines.mistakes import Mistake, Problem
from k8sedu.sim.wrong_lines.samples import Repertoire
from k8sedu.stage.animation.document import Prompt
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.widgets.beginning import copy_state
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.trace.script import REFUSED

HELP_WORDS = frozenset(("help", "?", "？", "帮助", "examples", "示例"))
EXAMPLES_LEAD = Words("These lines work here:", "这里可以使用这些命令：")
NEW_LINE = Words("\n", "\n")
NAMED_GROUPS = ("nodes", "pods")
"""The fields of a frame that map names to things. A picture may draw those under other ids."""
MIN_EXAMPLES = 3
"""If a task leaves fewer of a lab's examples, lines of other kinds are added."""


def asks_for_help(text: object) -> bool:
    """Return whether a typed line asks for the examples."""
    return str(text).strip().lower() in HELP_WORDS


class PromptGuide(NamedTuple):
    """A lab's prompt at one moment."""

    lab: Explorer
    run_line: Callable[[str], object]
    """Runs a line as the prompt does, and raises its error. The lab is restored afterward."""
    forms: Sequence[str]
    now_us: int
    programs: Sequence[str] = ()
    """For these three, see `Repertoire`."""

    def answer(self, text: str, error: K8sEduError) -> Words:
        """Return the sentence for a line that has raised this error."""
        if self.lab.is_resuming:  # nobody reads it
            return as_bilingual(str(error))
        return self._find_mistake(text, error).describe()

    def annotate(self, text: str, output: str, program: str) -> Words:
        """Return the error that a program such as kubectl has printed, with a sentence below it."""
        if self.lab.is_resuming:
            return as_bilingual(output)
        mistake = self._find_mistake(text, K8sEduError(output))
        if mistake.problem not in (Problem.WIDE_CHARACTER, Problem.CHINESE_WORD):
            mistake = mistake._replace(problem=Problem.PROGRAM, detail=program)
        return join_with_commas([output, mistake.describe()], NEW_LINE)

    def list_examples(self) -> list[str]:
        """Return the examples that work now, and that the current task allows."""
        repertoire = self._build_repertoire()
        diagnosis = Diagnosis(repertoire, self._try_line)
        examples = [*filter(None, map(diagnosis.make_usable, repertoire.examples))]
        if len(examples) < MIN_EXAMPLES:
            examples += diagnosis.list_one_line_per_verb()
        return [*dict.fromkeys(examples)]

    def print_examples(self, *others: str) -> Words:
        """Return the answer to `help` in a terminal."""
        lines = (f"  {line}" for line in (*self.list_examples(), *others))
        return join_with_commas([EXAMPLES_LEAD, *lines], NEW_LINE)

    def _find_mistake(self, text: str, error: K8sEduError) -> Mistake:
        return Diagnosis(self._build_repertoire(), self._try_line).find_mistake(text, error)

    def _build_repertoire(self) -> Repertoire:
        lab = self.lab
        prompts = (control for control in lab.film.controls if isinstance(control, Prompt))
        examples = [line for prompt in prompts for line in prompt.known]
        names = self._list_names()
        return Repertoire(lab.trace.system, self.forms, examples, names, self.now_us, self.programs)

    def _list_names(self) -> list[str]:
        """Return the names of the things in the picture, and of those that lines have named."""
        lab = self.lab
        scene = lab.film.frames[lab.film.step_at(self.now_us)].scene
        paths = [shape.id for shape in walk(scene.shapes) if getattr(shape, "menu", "")]
        with suppress(AttributeError, K8sEduError):  # in some labs, a shape's id has its name
            paths = [*map(lab.name_thing, paths), *paths]
        frame = lab.trace.at(self.now_us).frame or {}
        paths += [name for group in NAMED_GROUPS for name in frame.get(group, ())]
        paths += [target for line in lab.trace.script for target in line.targets]
        names = (str(path).rpartition("/")[2].partition("#")[0] for path in paths)
        return [name for name in dict.fromkeys(names) if name[:1].isalpha()]

    def _try_line(self, text: str) -> K8sEduError | None:
        """Run a line and take it back. Return its error, or one if the model refuses the line."""
        lab = self.lab
        attributes = dict(lab.__dict__)
        state = {name: attributes[name] for name in lab._own_attribute_names}
        old_lines = {(line.time_us, line.text) for line in lab.trace.script}
        lab.__dict__.update(copy_state(state), is_resuming=True)  # so that no film is drawn
        try:
            with warnings.catch_warnings(action="ignore"):
                self.run_line(text)
            lines = (line for line in lab.trace.script if line.outcome == REFUSED)
            is_refused = any((line.time_us, line.text) not in old_lines for line in lines)
            return RefusedInRunError(text) if is_refused else None
        except K8sEduError as error:
            return error
        finally:
            for name in lab.__dict__.keys() - attributes.keys():
                del lab.__dict__[name]
            lab.__dict__.update(attributes)
