"""Remove labels and things from a picture by their names, and from its description, too.

`names` explains the terms: label, thing, mark and box.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache

from k8sedu.language import Words
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.footprints import Footprint, read_text, rewrite_shapes
from k8sedu.stage.scenes.motion import Countdown
from k8sedu.stage.scenes.parts import Parts, compile_pattern
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Label, Line, Path, Shape, Token
from k8sedu.stage.walkthroughs.names import Name, Picture, collect_ids, mentions, reads_as


def hide_names(scene: Scene, names: Sequence[Name], parts: Parts, time_us: int) -> Scene:
    """Return a scene without these labels, their boxes, and the things that they name."""
    if not names:
        return scene
    picture = Picture(scene, parts, time_us)
    shapes = list(walk((*scene.shapes, *scene.card)))
    hidden_ids = collect_ids(mark for name in names for mark in picture.find(name))
    hidden_ids |= {
        shape.id for shape in shapes for name in names if _has_name(shape, name, time_us)
    }
    # A line of a wrapped text stays, even if it happens to equal a name.
    hidden_ids -= collect_ids(line for name in names for line in picture.find_namesakes(name))
    for label in [label for label in picture.labels if label.shape.id in hidden_ids]:
        hidden_ids |= collect_ids(_list_dependent_shapes(picture, label, hidden_ids))
    for thing in (thing for name in names for thing in picture.find_things(name)):
        thing_ids = filter(compile_pattern(thing.ids).match, (shape.id for shape in shapes))
        # A thing's pattern includes the time axis, for highlighting, but others still need it.
        hidden_ids.update(shape_id for shape_id in thing_ids if not shape_id.startswith("axis/"))

    def keep(shape: Shape) -> Shape | None:
        return None if shape.id in hidden_ids else shape

    rows = (_hide_facts(row, tuple(names)) for row in scene.description)
    return replace(
        scene,
        shapes=rewrite_shapes(scene.shapes, keep),
        card=rewrite_shapes(scene.card, keep),
        description=tuple(filter(None, rows)),
    )


def _has_name(shape: Shape, name: Name, time_us: int) -> bool:
    """Return whether a name hides a shape. This includes labels that appear only while the frame
    plays, and messages to a thing.
    """
    if name.is_thing and isinstance(shape, Token | Line | Path):
        return mentions(shape.label, name.text)
    if not isinstance(shape, Label):
        return False
    text = read_text(shape, time_us)
    if shape.id in name.ids and (isinstance(shape.text, Countdown) or text in name.wordings):
        return True
    if name.is_single:
        return False
    return reads_as(text, name.text) if name.is_whole else mentions(text, name.text)


def _list_dependent_shapes(
    picture: Picture, label: Footprint, hidden_ids: set[str]
) -> Iterator[Footprint]:
    """Yield the shapes to hide with a label. A box is hidden with its last text or with its title;
    in the second case, so are the lines that lead to it.
    """
    yield from picture.list_companions(label)
    box = picture.find_box(label)
    if box is None:
        return
    contents = picture.list_contents(box)
    # An id that ends in "/title" marks a heading, which can be hidden without its box.
    is_title = picture.is_title(label, box) and not label.shape.id.endswith("/title")
    if is_title or collect_ids(mark for mark in contents if mark.text) <= hidden_ids:
        yield from contents
    if is_title:
        yield from picture.list_links(box)


@lru_cache(maxsize=1024)
def _hide_facts(row: StateRow, names: tuple[Name, ...]) -> StateRow | None:
    """Remove the facts that repeat a hidden label, because they could give an answer away."""
    # A name such as `follower@n2` applies only to the rows about n2.
    relevant_names = [
        name for name in names if not name.neighbor or mentions(row.text, name.neighbor)
    ]
    if _mentions_any(row.subject, relevant_names):
        return None
    return row._replace(
        facts=tuple(fact for fact in row.facts if not _mentions_any(fact.text, relevant_names))
    )


def _mentions_any(text: str | Words, names: Sequence[Name]) -> bool:
    phrases = [name.text for name in names]
    for name in (name for name in names if not name.is_thing):
        phrases += [piece for wording in name.wordings for piece in wording.en.split(", ")]
    return any(mentions(text, phrase) for phrase in phrases)
