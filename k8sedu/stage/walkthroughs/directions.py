"""Read the names in a sentence's `show`, `hide`, `focus` and `note`, and report the wrong ones.

A name means a *part* of the picture ("timers"), a *thing* in it ("n1"), or any *label* that can be
read there. `follower@n2` is the label "follower" at n2. The key of a note can also be a moment
(`1.5s`, `n1@now`), several names (`n1, n2`) or an arrow (`n1 -> n2`). A *form* is the layout for a
page, a slide or a phone.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from difflib import get_close_matches
from itertools import permutations, takewhile
from typing import Literal, NamedTuple

from k8sedu import limits
from k8sedu.language import Words
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.stage.scenes.emphasis import strip_emphasis
from k8sedu.stage.scenes.footprints import holds
from k8sedu.stage.scenes.parts import ALL, CAPTION, TITLE, Parts, split_names
from k8sedu.stage.walkthroughs.names import Name, Picture, reads_as
from k8sedu.stage.walkthroughs.places import Place
from k8sedu.stage.walkthroughs.sentences import Say, WalkthroughError, fill_in, write_words
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import format_exact_time, read_time_us

ARROW = re.compile(r"\s*(?:-+>|→)\s*")
TIME = re.compile(r"\d+(\.\d+)? ?(us|ms|s|min)")
NOW = "now"
MAX_SUGGESTED_NAMES = 10


class Target(NamedTuple):
    """What a note points at: a label, a moment on the time axis, or a moment in a label's row."""

    name: Name | None = None
    time_us: int | None = None


class Note(NamedTuple):
    """What a sentence writes on the picture."""

    key: str
    text: Words
    targets: tuple[Target, ...]
    kind: Literal["label", "bracket", "arrow", "step"] = "label"
    """A "step" is the label that the walkthrough itself gives to the step of a sentence."""
    is_kept: bool = False
    """Whether the note stays for later sentences."""

    @property
    def address(self) -> str:
        """The key by which a note replaces an earlier one. Each "now" is a different moment."""
        return f"{self.key} {[target.time_us for target in self.targets]}"


def is_part(text: str, parts: Parts) -> bool:
    """Return whether a text consists of names of parts."""
    return {*text.lower().split()} <= {*parts.names, ALL}


def _is_lifeline(name: Name) -> bool:
    return any(shape_id.startswith("lane/") for shape_id in name.ids)


class Reader:
    """Looks up the names of one sentence."""

    def __init__(
        self, pictures: Callable[[], Iterable[Picture]], parts: Parts, place: Place
    ) -> None:
        """`pictures` yields those in which a name may be. Most names need only the first."""
        self._pictures = pictures
        self._parts = parts
        self._place = place

    def _get_first_picture(self) -> Picture:
        return next(iter(self._pictures()))

    def split(self, given: object) -> list[str]:
        """Return the names in a text or a list. A comma within a label does not separate names."""
        values = self._place.values
        if not isinstance(given, str):
            return [fill_in(name, values) for name in split_names(given)]
        pieces = split_names(fill_in(given, values))
        names = []
        while pieces:
            # Take the longest run of pieces that forms one label, or else a single piece.
            lengths = range(len(pieces), 1, -1)
            length = next((length for length in lengths if self._is_one_label(pieces[:length])), 1)
            names.append(", ".join(pieces[:length]))
            del pieces[:length]
        return names

    def _is_one_label(self, pieces: list[str]) -> bool:
        """Return whether the pieces between some commas are together the text of one label."""
        labels = [piece for piece in pieces if not is_part(piece, self._parts)]
        names = list(map(self.look_up, labels))
        if all(name and name.is_thing for name in names):
            # "n1, n2" is two servers, even if a label has this very text.
            return False
        if all(name and name.is_whole for name in names):
            # Each piece is a label by itself, so only an exact match may join them.
            return self._is_whole_label(", ".join(pieces))
        whole_name = self.look_up(", ".join(pieces))
        return bool(whole_name and whole_name.wordings)

    def _is_whole_label(self, text: str) -> bool:
        return any(reads_as(label.text, text) for label in self._get_first_picture().labels)

    def list_meanings(self, given: object) -> list[str]:
        """Return the names in a text. "n1, n2" means two servers, and any label with this text."""
        names = self.split(given)
        whole_text = ", ".join(names)
        has_labels = not all(is_part(name, self._parts) for name in names)
        if len(names) > 1 and has_labels and self._is_whole_label(whole_text):
            names.append(whole_text)
        return names

    def look_up(self, text: str) -> Name | None:
        """Return what a text names. Quotes tell a label from a part with the same name."""
        label, _, neighbor = text.rpartition("@")
        for picture in self._pictures():
            if name := picture.look_up(text) or picture.look_up(text.strip("\"'“”")):
                return name
            ambiguous_name = picture.look_up(label.strip()) if label else None
            if ambiguous_name and (reference := picture.look_up(neighbor.strip())):
                return picture.single_out(ambiguous_name, reference)
        return None

    def read_name(self, text: str) -> Name:
        """Return what a text names.

        Raises:
            WalkthroughError: nothing has this name.
        """
        if name := self.look_up(text):
            return name
        raise MissingNameError(text, self._suggest_names(text))

    def add_wordings(self, name: Name) -> Name:
        """Return a name with the texts that its labels have in the other forms."""
        forms = takewhile(lambda picture: picture.time_us == self._place.time_us, self._pictures())
        labels = (label for picture in forms for label in picture.labels)
        texts = [label.text for label in labels if label.text and label.shape.id in name.ids]
        if set(texts).isdisjoint(name.wordings):
            return name  # it is a label of another moment
        return name._replace(wordings=tuple(dict.fromkeys([*name.wordings, *texts])))

    def _suggest_names(self, text: str) -> str:
        """Return the end of the error message for an unknown name, with its leading punctuation."""
        picture = self._get_first_picture()
        _, at_sign, owner_text = text.rpartition("@")
        owner = picture.look_up(owner_text.strip()) if at_sign else None
        if owner and owner.is_thing:
            texts = (mark.text.en for mark in picture.list_thing_shapes(owner) if mark.text)
            distinct_texts = list(dict.fromkeys(texts))
            return f"; {owner.text} has {', '.join(distinct_texts[:MAX_SUGGESTED_NAMES])}"
        drawn_parts = self._parts.find_drawn(picture.scene.shapes) - {TITLE, CAPTION}
        language = "en" if text.isascii() else "zh"
        candidates = [part for part in self._parts.names if part in drawn_parts]
        candidates += [thing.name for thing in picture.things]
        candidates += [label.text.in_(language) for label in picture.labels if label.text]
        candidates = list(dict.fromkeys(candidates))
        if not candidates:
            return ", and nothing else"
        nearest = get_close_matches(text, candidates, MAX_SUGGESTED_NAMES, cutoff=0)
        listing = ", ".join(name for name in candidates if name in nearest)
        ellipsis = ", …" if len(candidates) > MAX_SUGGESTED_NAMES else ""
        return f", expected one of {listing}{ellipsis}{did_you_mean(text, candidates)}"

    def read_notes(self, sentence: Say) -> Iterator[Note]:
        """Yield the notes of a sentence.

        Raises:
            K8sEduError: a note has no target in the picture, or no valid text.
        """
        notes: object = sentence.note or {}
        if not isinstance(notes, Mapping):
            raise WalkthroughError(
                f"note is {short(notes)}, expected names with texts, such as {{'n1': 'leader'}}"
            )
        for raw_key, text in notes.items():
            key = ", ".join(map(str, raw_key)) if isinstance(raw_key, tuple) else str(raw_key)
            key = fill_in(key, self._place.values).strip()
            words = Words("", "")
            # An empty text is allowed: the note then only marks its targets.
            if text not in ("", words):
                words = write_words(text, self._place.values, limits.NOTE_LENGTH, "a note's length")
            # A note is bold as a whole.
            words = Words(*map(strip_emphasis, words))
            yield self._resolve_targets(Note(key, words, (), is_kept=sentence.keep))

    def _resolve_targets(self, note: Note) -> Note:
        """Return a note with the targets and the kind that its key describes."""
        ends = ARROW.split(note.key)
        # A label may itself contain an arrow sign.
        if len(ends) > 1 and not self.look_up(note.key):
            targets = tuple(map(self._read_target, ends))
            if len(targets) != 2 or targets[0] == targets[1]:
                raise WalkthroughError(
                    f"got the arrow {short(note.key)}, expected two different ends"
                )
            self._check_ends(note.key, targets)
            return note._replace(targets=targets, kind="arrow")
        targets = tuple(map(self._read_target, self.split(note.key) or [note.key]))
        is_framed = len(targets) > 1 or not note.text.en
        return note._replace(targets=targets, kind="bracket" if is_framed else "label")

    def _check_ends(self, key: str, targets: Iterable[Target]) -> None:
        """Raise an error if one end of an arrow is a part that contains the other end."""
        picture = self._get_first_picture()
        names = [target.name for target in targets if target.name]
        for part, other in permutations(filter(picture.find_again, names), 2):
            end = picture.locate_part(other) if other.is_part else picture.find_again(other)[0].box
            if part.is_part and holds(picture.locate_part(part), end):
                raise WalkthroughError(
                    f"the arrow {short(key)} has no direction, because {short(other.text)} lies"
                    f" within the part {part.text}; name one of its labels"
                )

    def _read_target(self, text: str) -> Target:
        """Parse `name`, `1.5s`, `now` or `name@1.5s`. A label may look like a time, too."""
        row, _, moment = (piece.strip() for piece in text.rpartition("@"))
        if moment == NOW or TIME.fullmatch(moment):
            scene = self._get_first_picture().scene
            axis = scene.axis or scene.row_axis
            name = self.look_up(text)
            # A tick label of the axis stands for its moment, so it does not count as a label.
            is_label = (
                name
                and name.is_whole
                and not any(shape_id.startswith(("axis/", "time/")) for shape_id in name.ids)
            )
            if axis and (moment == NOW or not is_label):
                time_us = self._place.time_us if moment == NOW else read_time_us("note", moment)
                if moment != NOW and not axis.holds(time_us):
                    raise WalkthroughError(
                        f"the note at {moment} is outside the time axis, from"
                        f" {format_exact_time(axis.start_us)} to {format_exact_time(axis.end_us)}; set start= or end="
                    )
                row_name = self.read_name(row) if row else None
                if scene.row_axis and row_name and not _is_lifeline(row_name):
                    if moment == NOW:
                        return Target(row_name)
                    raise WalkthroughError(
                        f"the note at {short(text)} needs a lifeline before its @"
                    )
                return Target(row_name, time_us)
            if moment == NOW and row and not name:
                return Target(self.read_name(row))  # without an axis, all is drawn as it is now
            if not name:
                raise MissingAxisError(
                    f"the note at {short(text)} needs a time axis, but the picture shows none"
                )
        return Target(self._look_up_part(text) or self.read_name(text))

    def _look_up_part(self, text: str) -> Name | None:
        """A note can be about a whole part, unless a label has the same name."""
        if text not in self._parts.names or ((label := self.look_up(text)) and label.is_whole):
            return None
        shapes = self._get_first_picture().scene.shapes
        return Name(text, is_part=True) if text in self._parts.find_drawn(shapes) else None


class MissingAxisError(WalkthroughError):
    """A note points at a time, but the picture has no time axis."""


class MissingNameError(WalkthroughError):
    """The picture shows nothing with a name."""

    def __init__(self, name: str, advice: str) -> None:
        """The advice begins with its own punctuation."""
        super().__init__(f"the picture shows no {short(name)} at this point{advice}")
        self.name = name
