"""Functions for lessons: the language, steps, questions, tasks and predictions."""

import logging
import warnings
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from k8sedu.course.reader.copies import RECORD as RECORD  # noqa: PLC0414 (public here, too)
from k8sedu.course.reader.copies import CopiedLessons as CopiedLessons  # noqa: PLC0414 (public here, too)
from k8sedu.course.reader.copies import LessonsError as LessonsError  # noqa: PLC0414 (public here, too)
from k8sedu.course.reader.copies import copy_lessons as copy_lessons  # noqa: PLC0414 (public here, too)
from k8sedu.course.reader.copies import home as home  # noqa: PLC0414 (public here, too)
from k8sedu.course.reader.copies import install_lessons as install_lessons  # noqa: PLC0414 (public here, too)
from k8sedu.course.steps.attempts import KERNEL
from k8sedu.course.steps.outdated import SIGNPOST, find_outdated_lessons
from k8sedu.course.steps.predictions import Comparison, Kind, Memory, Prediction, Text, question_of
from k8sedu.course.steps.verdict import verdict as verdict  # noqa: PLC0414 (lessons call it)
from k8sedu.errors import ViolationWarning
from k8sedu.host.format_numbers import report_unsaved
from k8sedu.host.running_notebook import cell_id, find_user_names, follow_cells, is_in_kernel
from k8sedu.language import Words, language
from k8sedu.stage.widgets.shared_scripts import SCRIPTS
from k8sedu.stage.widgets.turns import takes_turn

if TYPE_CHECKING:
    from k8sedu.course.source import Source
    from k8sedu.course.steps.progress import Progress
    from k8sedu.course.steps.questions import Question
    from k8sedu.course.steps.score import Score
    from k8sedu.course.steps.tasks import Check, Task
    from k8sedu.puzzles import Puzzle
    from k8sedu.stage.widgets.explore import Explorer
    from k8sedu.stage.widgets.player import Player
    from k8sedu.trace import Trace


def speak(folder: Path | None = None) -> str:
    """Set the language of captions and charts according to the lesson's folder, and return it.

    A lesson has the same code in both languages, in different folders. So its first cell checks its
    folder: in a folder named `zh`, all texts are Chinese; in any other folder, the language does
    not change.

    Args:
        folder: the folder of the lesson; by default the working folder of the notebook.

    >>> speak(Path("notebooks/zh")), speak(Path("notebooks"))
    ('zh', 'zh')
    >>> language("en")
    'en'
    """
    code = _follow_folder_language(Path.cwd() if folder is None else folder)
    if _has_reader():
        SIGNPOST.point_to(find_outdated_lessons())
    return code


def _follow_folder_language(folder: Path) -> str:
    return language("zh") if folder.name == "zh" else language()


def _has_reader() -> bool:
    """Return whether a reader runs this notebook, and not a script or the build of a page."""
    from k8sedu.course.steps.progress import Progress

    return is_in_kernel() and Progress.is_on


@takes_turn
def begin(
    lesson: str, *, language: str | None = None, source: str | Path | None = None, edition: int = 1
) -> None:
    """Begin a lesson: set its language, and prepare its questions and tasks.

    Args:
        lesson: the name of the lesson in the syllabus, such as "one_cluster".
        language: the language of the lesson's steps, captions and charts. By default, steps are
            English, and the folder sets the language of the rest; see `speak`.
        source: the file with the steps of your own lesson, relative to the notebook.
        edition: the edition of the course's lesson to which the notebook's cells belong. With an
            earlier one, the notebook says where to continue, and skips its steps.
    """
    _follow_folder_language(Path.cwd())
    # Lessons violate invariants on purpose, and a warning would give away a question's answer.
    warnings.simplefilter("ignore", ViolationWarning)
    logging.getLogger("matplotlib.font_manager").addFilter(_concerns_reader)
    _Current.enter(lesson, language, None if source is None else Path(source).absolute(), edition)
    if _has_reader():
        SIGNPOST.point_to([] if source else find_outdated_lessons(lesson, edition))


def _concerns_reader(record: logging.LogRecord) -> bool:
    """Drop matplotlib's notice at its first start, which Jupyter shows in red like an error."""
    return "building the font cache" not in str(record.msg)


def step(name: str) -> Any:
    """Run a step of the lesson, and return the value of its last line. Its code, questions and
    answers are in the lesson's source, so the notebook does not show them.

    Raises:
        SourceError: no lesson has begun, or its source has no such step.
    """
    if SIGNPOST.notice:
        return None
    lesson = _Current.read_source()
    _Current.step = name
    try:
        return lesson.run(lesson.step(name), _Current.language_of(lesson), find_user_names())
    finally:
        _Current.step = ""


def instruct(name: str) -> None:
    """Show the instruction of a task above its code. The task's own step then shows the verdict.

    Raises:
        SourceError: no lesson has begun, or its source has no such step.
    """
    from k8sedu.course.steps.card import Card
    from k8sedu.course.steps.forms import html
    from k8sedu.course.steps.instructions import instruction_places
    from k8sedu.course.steps.lab_cards import heading_of
    from k8sedu.course.steps.markup import parts

    if SIGNPOST.notice:
        return
    lesson = _Current.read_source()
    text = html(parts(lesson.text(lesson.step(name), _Current.language_of(lesson))).body)
    places = {name: ""} | instruction_places(lesson)
    # Tasks whose instructions precede the same cell are numbered together.
    siblings = [task_id for task_id in lesson.tasks if places.get(task_id) == places[name]]
    heading = heading_of("task", siblings.index(name), len(siblings))
    _Current.headings[name] = heading
    plain = f'<div class="k8sedu-task">{text}</div>'
    Card("instruction", {"heading": heading, "text": text}, plain=plain, state={}).show()


@takes_turn
def ask(
    text: str,
    *,
    on: "Explorer | None" = None,
    at_ms: float | None = None,
    values: Mapping[str, object] | None = None,
) -> "Question":
    """Ask a question, and return it. Its `reveal` shows what happens, after the reader has
    answered.

    Args:
        text: the question with its choices, replies and answer; `k8sedu.course.steps.markup` shows
            how to write it.
        on: a lab. The question then appears beside its picture, and must have choices.
        at_ms: the time at which this lab waits for the answer; by default, the time on screen.
        values: the values for `{name}` in the texts beside this lab.

    Raises:
        StepError: the text has no right answer.
    """
    from k8sedu.course.steps.questions import Question

    question = Question(text, _Current.progress())
    _Current.add(question)
    if on is None:
        question.card.show()
    else:
        question.show_beside(on, at_ms, values or {})
    return question


@takes_turn
def task(
    text: str,
    check: "Check | Puzzle",
    *,
    on: Any,
    controls: Sequence[str] | None = None,
    run: Callable[[Any], object] | None = None,
    draw: Callable[[Any], object] | None = None,
    slide: Callable[[Any], object] | None = None,
) -> "Task":
    """Set a task that checks itself.

    Args:
        text: the task with its hints, replies and solution; see `k8sedu.course.steps.markup`.
        check: a function that returns whether the task is done, the name of a "not yet" reply, or
            a `verdict`. It can also be a `Puzzle`; then `on` is the result of its `lab()`.
        on: a lab, which shows the task beside its picture and is checked as far as the reader has
            seen its run; or the name of a variable that the reader sets, which is checked after
            each attempt.
        controls: the ids of the lab's controls that the task needs; by default, all. Entries such
            as "menu:stop" limit the menus in the picture to these actions.
        run: simulates the variable's value, once for each attempt. `check`, `draw` and `slide`
            then receive its result instead of the value.
        draw: returns a picture or an animation of what the check has judged, right or wrong. It
            is shown after each attempt, and a deck shows it for the solution.
        slide: the same only for a deck, for a picture that is true only of the solution.

    Raises:
        StepError: the text has no solution, the lab lacks one of the controls, or `run` is given
            for a lab.
    """
    from k8sedu.course.steps.forms import StepError
    from k8sedu.course.steps.instructions import code_of
    from k8sedu.course.steps.puzzle_tasks import choose_task_class
    from k8sedu.course.steps.tasks import Task

    if run is not None and not isinstance(on, str):
        raise StepError('run= needs a variable, such as on="manifest"; a lab has its own run')
    code = None
    if _Current.step and isinstance(on, str):
        lesson = _Current.read_source()
        code = code_of(lesson, lesson.step(_Current.step), on)
    # If this cell has run before, reuse its task.
    matching = (
        earlier
        for earlier in _Current.steps
        if isinstance(earlier, Task) and earlier.card.card["source"] == text
        if type(earlier) is choose_task_class(check)
        if _Current.step in ("", earlier.id)
    )
    current = next(matching, None) or choose_task_class(check)(text, check, on, _Current.progress())
    current.attach(check, on, controls, code)
    current.run = run
    current.result.draw = draw
    current.slide = slide or draw
    # The card keeps the text only if no cell above has shown the instruction.
    if current.id in _Current.headings:
        current.card.card = current.card.card | {
            "heading": _Current.headings[current.id],
            "text": "",
        }
        current.card.plain = ""
    _Current.add(current)
    current.show()
    return current


def walkthrough(text: str, run: "Trace", view: str | None = None, **options: Any) -> "Player":
    """Return a walkthrough of a run. Its sentences are also its slides.

    Args:
        text: a Markdown list of sentences, with `at:`, `show:`, `hide:` and `focus:` below them.
        run: the run to explain.
        view: which picture, named as in `Trace.play`.
        options: those of `Trace.walkthrough`.

    Raises:
        WalkthroughError: the text is not such a list, or does not fit the run.
    """
    from k8sedu.course.steps.walkthroughs import read_walkthrough

    texts = []
    if _Current.step:
        lesson = _Current.read_source()
        section = lesson.step(_Current.step)
        texts = [lesson.text(section, code) for code in sorted(section.texts)]
    # TEXT has one language, but the directions are in the English list, and a player has both.
    sentences = read_walkthrough(*texts) if text in texts else read_walkthrough(text)
    return run.walkthrough(sentences, view, **options)


def freeze(player: "Player", title: str, caption: str, time_us: float | None = None) -> "Player":
    """Return one picture of an animation, by default the last, as the situation of a question.
    It has your title and caption, because the animation's own might give the answer away.
    """
    film = player.film
    number = film.step_at(film.last_us if time_us is None else time_us)
    return player.edit(steps={number}, title=title, captions={number: caption})


@takes_turn
def finish() -> None:
    """Show the reader's score and the next lesson on their path. The lesson is marked as finished
    as soon as its questions are answered and its tasks solved. Those below this call are optional.
    """
    from k8sedu.course.steps.navigation import show_next
    from k8sedu.course.steps.score import Score

    progress = _Current.progress()
    if progress.is_on:
        required: tuple[str, ...] = ()
        optional: set[str] = set()
        if _Current.step:
            lesson = _Current.read_source()
            required = lesson.required_ids
            optional = {*lesson.questions, *lesson.tasks}.difference(required)
        _Current.score = _Current.score or Score(progress, required, optional)
        _Current.score.follow(_Current.steps)
        if _Current.steps or not _Current.score.tally.is_whole:
            _Current.score.card.show()
    show_next(progress)


def overview() -> None:
    """Show all lessons on their paths, with the reader's progress, the length of each lesson, and
    the lesson with which to continue.
    """
    from k8sedu.course.steps.navigation import show_overview

    show_overview(Path.cwd())


def rehearse() -> list[str]:
    """Carry out the solutions of all tasks in the lesson, and return the problems. The
    generator calls it after the last cell.
    """
    from k8sedu.course.steps.tasks import Task

    return [
        problem for step in _Current.steps if isinstance(step, Task) for problem in step.problems
    ]


class _Current:
    """The lesson that is running in this kernel."""

    lesson = ""
    edition = 1
    language = "en"
    source: Path | None = None
    step = ""
    """The id of the step that is running."""
    steps: ClassVar[list[Question | Task]] = []
    headings: ClassVar[dict[str, str]] = {}
    """The tasks whose instruction is shown above their code, each with its heading."""
    score: Score | None = None
    steps_in_cell = 0
    """How many questions and tasks the running cell has set."""

    @classmethod
    def enter(
        cls, lesson: str, language_code: str | None, source: Path | None, edition: int
    ) -> None:
        """Begin a lesson, or begin it again."""
        from k8sedu.course.steps.progress import Progress

        if Progress.is_on:  # a page or a deck takes single outputs
            SCRIPTS.begin_lesson()
        report_unsaved.cache_clear()  # running the cells again erases the earlier message
        for earlier in cls.steps:
            earlier.detach()
        cls.steps.clear()
        cls.headings.clear()
        KERNEL.runs.clear()
        KERNEL.watch()
        if cls.score is not None:
            cls.score.detach()
        cls.score = None
        cls.lesson = lesson
        cls.source = source
        cls.edition = edition
        cls.language = "en" if language_code is None else language(language_code)

    @classmethod
    def add(cls, exercise: Question | Task) -> None:
        """Add a question or a task. If its cell has run before, it replaces the earlier one."""
        cls.steps_in_cell += 1
        ids = [earlier.id for earlier in cls.steps]
        if exercise.id in ids:
            index = ids.index(exercise.id)
            cls.steps[index].detach()
            cls.steps[index] = exercise
        else:
            cls.steps.append(exercise)
        if cls.score is not None:
            cls.score.follow(cls.steps)

    @classmethod
    def read_source(cls) -> Source:
        """Return the source of the lesson."""
        from k8sedu.course import source

        if not cls.lesson:
            raise source.SourceError(
                "no lesson has begun; run the first cell, with lessons.begin(...)"
            )
        return (
            source.read(cls.source)
            if cls.source
            else source.read_lesson_source(cls.lesson, cls.edition)
        )

    @classmethod
    def language_of(cls, lesson: Source) -> str:
        """Return the reader's language if the source has it, or else the source's own."""
        return cls.language if cls.language in lesson.languages else lesson.languages[0]

    @classmethod
    def locate_next_step(cls) -> str:
        """Return the running cell and the number of the next question in it, if Jupyter says which
        cell is running.
        """
        if not (cell := cell_id()):
            return ""
        if follow_cells("pre_run_cell", cls._reset_step_count):
            cls.steps_in_cell = 0
        return f"{cell.rpartition(' ')[2]} {cls.steps_in_cell}"  # without the name of the notebook

    @classmethod
    def _reset_step_count(cls, _info: object = None) -> None:
        cls.steps_in_cell = 0

    @classmethod
    def progress(cls) -> Progress:
        """Return the reader's progress in this lesson."""
        from k8sedu.course.steps.progress import Progress

        return Progress(Path.cwd(), cls.lesson, step=cls.step, place=cls.locate_next_step())


def say(english: str, chinese: str) -> str:
    """Return a string in the lesson's language, such as a table heading.

    >>> say("lost", "丢失")
    'lost'
    """
    return Words(english, chinese).in_()


def predict(
    question: Text,
    choices: Sequence[Text] = (),
    *,
    kind: Kind | None = None,
    unit: str = "",
    folder: Path | None = None,
) -> Prediction:
    """Ask the reader for a prediction, before the cell that shows the result. The notebook stores
    the answer.

    Args:
        question: one text, or a pair in English and Chinese; the same applies to the choices.
        choices: the possible answers. Without choices, the reader types an answer.
        kind: "order" to sort the choices, "number" to ask for a number.
        unit: the unit after the number, such as "ms".
        folder: where the answer is stored; by default the working folder of the notebook.

    Raises:
        PredictionError: the question has no choices, or has choices although its kind does not
            allow any.
    """
    from k8sedu.course.steps.prediction_widgets import ask

    prediction = Prediction(
        question_of(question, choices, kind=kind, unit=unit), Memory(folder or Path.cwd())
    )
    ask(prediction)
    return prediction


def compare(prediction: Prediction, happened: object) -> Comparison:
    """Show the prediction next to the result. Without a prediction, show only the result."""
    return prediction.compare(happened)
