"""The commands of a transcript. Each prints what a reader is told, with the Chinese text below the
first English text of each pattern.
"""

import re
from collections.abc import Iterable
from dataclasses import replace

from k8sedu.language import Words, as_bilingual
from k8sedu.sim.grammar import write_line
from k8sedu.sim.outcomes import describe_reason
from k8sedu.stage.animation.document import Document, Prompt
from k8sedu.stage.animation.excerpts import frame_for
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace
from k8sedu.trace.moments import read_time_us
from transcripts import reading
from transcripts.reading import read_text, write_time

NAMES = ("captions", "chart", "controls", "do", "explain", "legend", "outcomes", "picture")
MARGIN = 10


class Reader:
    """Reads the runs of one transcript, and remembers which patterns it has translated."""

    def __init__(self) -> None:
        self._patterns: set[str] = set()

    def outcomes(self, source) -> None:
        """Print each line of a run or a lab with all its outcomes."""
        run = getattr(source, "trace", source)
        for line in run.script:
            print(write_line(line.time_us, line.text))
            for count, (time_us, outcome) in enumerate(line.outcomes, 1):
                reason = describe_reason(run.system, line._replace(outcomes=line.outcomes[:count]))
                lead = f"{outcome.name}: " if outcome.reason else outcome.name
                self._print(write_time(time_us), reason, lead)

    def captions(self, source, view=None, *, since=0, until=None, only="", slides=False, **options):
        """Print each headline and caption when it appears. `only` is a regular expression that a
        printed text must contain. With `slides`, read the version for slides.
        """
        film = _get_film(source, view, options, slides=slides)
        start_us = read_time_us("since", since)
        end_us = film.last_us if until is None else read_time_us("until", until)
        previous = {}
        for frame in film.frames[film.steps_before(start_us) : film.step_at(end_us) + 1]:
            for lead, text in (("# ", frame.scene.title), ("", frame.scene.caption)):
                words = read_text(text, frame.time_us)
                if words.en and words != previous.get(lead) and re.search(only, words.en):
                    self._print(write_time(frame.time_us), words, lead)
                previous[lead] = words

    def picture(self, source, view=None, *, at=None, show="labels", only="", **options):
        """Print one frame's headline and caption, and what `show` names: "labels", "rows" of the
        description, or "tooltips". `at` is a time or the number of a frame; by default, the last
        frame, or the playhead of a lab.
        """
        film = _get_film(source, view, options, slides=options.pop("slides", False))
        if isinstance(at, str):
            frame = frame_for(film, read_time_us("at", at))
        elif at is None and hasattr(source, "now_us"):
            frame = film.frames[source.step]
        else:
            frame = film.frames[-1 if at is None else at]
        scene = frame.scene
        self._print_all("headline", [read_text(scene.title, frame.time_us)], only)
        self._print_all("caption", [read_text(scene.caption, frame.time_us)], only)
        texts = {
            "labels": reading.list_labels(frame),
            "rows": (row.text for row in scene.description),
            "tooltips": reading.list_tooltips(frame),
        }
        for name in show.split():
            self._print_all(name, texts[name], only)

    def legend(self, source, view=None, *, only="", **options) -> None:
        """Print the texts around a picture: title, legend, timeline, buttons and menus."""
        self._print_all("", reading.list_player_texts(_get_film(source, view, options)), only)

    def chart(self, run, view=None, *, only="", **options) -> None:
        """Print the English texts of a run's chart, or of Axes that are already drawn."""
        axes = run.plot(view, **options) if isinstance(run, Trace) else run
        self._print_all("", map(as_bilingual, reading.list_chart_texts(axes)), only)

    def explain(self, source, name, *, at=None) -> None:
        """Print an explanation, of a run or of a lab's run."""
        explanation = getattr(source, "trace", source).explain(name, at=at, language="en")
        chinese_rows = replace(explanation, language="zh").list_rows()
        for (time, english), (_, chinese) in zip(
            explanation.list_rows(), chinese_rows, strict=True
        ):
            self._print(time, Words(english, chinese))

    def controls(self, lab) -> None:
        """Print a lab's controls with their values."""
        for control in lab.film.controls:
            if isinstance(control, Prompt):
                self._print_all("printed", [read_text(control.printed)])
            else:
                value = f" = {control.value}" if hasattr(control, "value") else ""
                print(f"{control.id}: {read_text(control.label).en}{value}".partition("\n")[0])

    def do(self, lab, line="", *, click=None, press=None, value=None) -> None:
        """Type a line, `click` a (shape, action), or `press` a control. Print the lab's reply, and
        the step at which it pauses.
        """
        if line:
            prompts = (control for control in lab.film.controls if isinstance(control, Prompt))
            press = next(prompts).id
            value = line
        shape, action = click or (None, None)
        with reading.collect_errors(lab) as errors:
            lab.act(Event(lab.now_us, lab.step, action, shape, press, value))
        self._print_all("error", errors)
        if errors:
            return
        lab.step = lab.pause_step
        self._print_all("notice", [read_text(lab.film.notice)])
        self.picture(lab, show="")

    def _print_all(self, name: str, texts: Iterable[Words], only: str = "") -> None:
        for text in dict.fromkeys(texts):
            if text.en.strip() and re.search(only, text.en):
                self._print(name, text)
                name = ""

    def _print(self, margin: str, text: Words, lead: str = "") -> None:
        print(f"{margin:>{MARGIN}}  {lead}{text.en}")
        pattern = re.sub(r"\S*\d\S*", "", text.en)
        if text.zh != text.en and pattern not in self._patterns:
            self._patterns.add(pattern)
            print(f"{'':>{MARGIN}}  {' ' * len(lead)}{text.zh}")


def _get_film(source, view, options, *, slides=False) -> Document:
    """Return the film of a run, a player or a lab, or the film itself."""
    if view or isinstance(source, Trace):
        source = getattr(source, "trace", source).play(view, **options)
    film = getattr(source, "film", source)
    return film.lecture if slides else film
