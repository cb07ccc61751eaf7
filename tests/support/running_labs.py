"""A reader at a lab on a simulation, and the laws that hold for every such lab."""

from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.running_lab import RunningLab


class Reader:
    """Sends a lab the messages that a browser would, and keeps the replies."""

    def __init__(self, lab):
        self.lab = lab
        self.replies = []
        lab.send = self.replies.append
        assert lab.document

    def send(self, **message):
        """Act at the step on screen, and return the error, if any."""
        lab = self.lab
        lab._handle_browser_message(lab, {"time_us": lab.now_us, "step": lab.step, **message}, None)
        lab.step = min(lab.step, len(lab.film.frames) - 1)
        return self.replies[-1].get("error")

    def type(self, line):
        """Type a line, and return the error, if any."""
        has_terminal = any(control.id == "command" for control in self.lab.film.controls)
        return self.send(control="command" if has_terminal else "script", value=line)

    def extend(self, count=1):
        """Go to the last step and ask for more of the run, without the time to watch it."""
        for _ in range(count):
            self.lab.step = len(self.lab.film.frames) - 1
            assert not self.send(control="extend", is_playing=True)

    def watch(self, seconds):
        """Let the lab play at the default speed."""
        lab = self.lab
        played_ms = 0
        while played_ms < 1000 * seconds:
            stops_ms = [sum(stop) for stop in lab.document["stops"][lab.step :]]
            step = lab.step
            ahead_ms = sum(stops_ms)
            for stop_ms in stops_ms[:-1]:
                if ahead_ms - stop_ms < 1_000 or played_ms >= 1000 * seconds:
                    break
                ahead_ms -= stop_ms
                played_ms += stop_ms
                step += 1
            lab.step = step
            if not lab.film.script.can_continue or played_ms + ahead_ms > 1000 * seconds + 2_500:
                break
            assert not self.send(control="extend", is_playing=True)

    @property
    def lines(self):
        """The script beside the picture."""
        return [line.text for line in self.lab.film.script.lines]

    def list_clicks(self):
        """Return each menu item of the picture on screen once, with a shape that has it."""
        film = self.lab.film
        shapes = walk(film.frames[self.lab.step].scene.shapes)
        clicks = {
            (shape.menu, action.name): {"action": action.name, "shape": shape.id}
            for shape in shapes
            for action in film.menus.get(shape.menu, ())
        }
        return list(clicks.values())


def measure_growth(values, *, seconds):
    """Play the labs among these values, and return by how many bytes their outputs have grown."""
    labs = {value for value in values if isinstance(value, RunningLab)}
    assert labs

    def count_bytes():
        return sum(len(lab.page_part(beside=True, picture=lab.still()).encode()) for lab in labs)

    size_before = count_bytes()
    for lab in labs:
        Reader(lab).watch(seconds)
    return count_bytes() - size_before


def list_past(run, time_us):
    """Return what has happened before a time."""
    return [
        (step.time_us, step.kind, step.actor)
        for step in run
        if step.time_us < time_us and step.kind != "end"
    ]


def check_program(lab):
    """The copied program gives the same run."""
    names = {}
    exec(lab.program, names)
    assert names["run"].digest() == lab.trace.digest()


def check_menus(lab, skips=()):
    """Each item on screen adds a line, keeps the past, and has a caption. "Why?" has an answer."""
    reader = Reader(lab)
    step = lab.step
    run = lab.trace
    clicks = [click for click in reader.list_clicks() if click["action"] not in skips]
    assert clicks
    for click in clicks:
        lab.step = step
        now_us = lab.now_us
        lines = reader.lines
        assert not reader.send(**click), click
        if click["action"] == "why":
            assert reader.replies[-1]["why"]["zh"] != reader.replies[-1]["why"]["en"]
        else:
            assert set(reader.lines) - set(lines), click
            assert list_past(lab.trace, now_us) == list_past(run, now_us), click
            assert lab.film.frames[lab.pause_step].scene.caption, click
            assert not reader.send(control="undo")
        assert lab.trace is run


def check_session(open_lab, lines):
    """After some watching and typing, the film, the program and the recipe agree with the run."""
    reader = Reader(open_lab())
    lab = reader.lab
    opening_count = len(lab.events)
    for line in lines:
        assert not reader.send(control="extend")
        reader.watch(2)
        assert not reader.type(line), line
    run = lab.trace
    assert "\n" not in reader.type("frobnicate everything")
    assert lab.trace is run
    check_program(lab)
    repeated = open_lab()
    for event in lab.events[opening_count:]:
        repeated.act(Event(*event))
    assert repeated.trace.digest() == run.digest()
    whole = lab.draw_run(run, None).document
    assert _list_captions(lab.film) == _list_captions(whole)


def _list_captions(film):
    return [(frame.time_us, frame.scene.caption) for frame in film.frames]
