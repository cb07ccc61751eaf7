"""Mask the values of Secrets in what is published: animations, and HTML with animations in it.

A lab in a notebook shows the real values, as kubectl does. On a live page, it runs with the masks
in their place.

Left out: pictures that are already pixels.
"""

import base64
import gzip
import json
import re
from collections.abc import Callable
from dataclasses import fields, is_dataclass, replace
from html import escape, unescape
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from k8sedu.stage.animation.document import CheckedFrames, Document, map_scenes
from k8sedu.text.secret_masks import Masks
from k8sedu.trace import Trace
from k8sedu.trace.script import Script

type Change = Callable[[str], str]

_MARKUP = re.compile(
    r'<style\b.*?</style>|<script[^>]* type="module".*?</script>'
    r"|(?P<script_tag><script\b[^>]*>)(?P<script>.*?)(?=</script>)"
    r"""|(?P<tag><(?:"[^"]*"|'[^']*'|[^>"'])*>)|(?P<text>[^<]+)""",
    re.DOTALL,
)
_ATTRIBUTE = re.compile(r'( (?:alt|title|aria-label|src|data-[\w-]+)=")([^"]*)')
_GZIP = re.compile(r"(H4sI[A-Za-z0-9+/]+=*)")
"""Matches an animation or a run, compressed and in Base64."""
_SVG_URL = "data:image/svg+xml;base64,"
_RUN_DIGEST = re.compile(r'"digest": "[0-9a-f]{64}"')


def list_runs(player: Any) -> tuple[Trace, ...]:
    """Return the runs that a `Player` or a lab shows."""
    runs = [*player.runs, player.origin and player.origin.run, getattr(player, "trace", None)]
    return tuple(run for run in runs if isinstance(run, Trace))


def find_masks(player: Any) -> Masks:
    """Return the masks for a `Player` or a lab. No frame is drawn for that."""
    film = player.film
    inputs = [run.parameters for run in list_runs(player)]
    return Masks([inputs, film.marks, film.controls, film.script, film.source])


def mask_secrets(player: Any) -> Document:
    """Return a player's film with masks in all its texts; the film itself if it has no Secret."""
    film: Document = player.film
    masks = find_masks(player)
    if not masks:
        return film
    close_ups = film.close_ups
    film = map_strings(film, masks.apply)
    if close_ups is None:
        return film
    return replace(film, close_ups=lambda: map_strings(dict(close_ups()), masks.apply))


def map_strings[T](value: T, change: Change) -> T:
    """Return nested values with each string changed. Whatever stays the same is not copied."""
    # The steps of a run share most of their frames. Keeping each original keeps its id unique.
    results: dict[int, tuple[object, Any]] = {}

    def convert(item: Any) -> Any:
        if isinstance(item, str):
            text = change(item)
            return item if text == item else text
        if item is None or isinstance(item, int | float):
            return item
        if id(item) not in results:
            results[id(item)] = item, _convert_members(item, convert)
        return results[id(item)][1]

    converted: T = convert(value)
    return converted


def _convert_members(item: Any, convert: Callable[[Any], Any]) -> Any:
    if isinstance(item, CheckedFrames):
        return map_scenes(item, lambda _, scene: convert(scene))
    if isinstance(item, Script):
        return Script(map(convert, item))
    members: dict[Any, Any] = {}
    if isinstance(item, dict):
        members = item
    elif isinstance(item, list | tuple):
        members = dict(enumerate(item))
    elif is_dataclass(item):
        members = {field.name: getattr(item, field.name) for field in fields(item) if field.init}
    converted = {name: convert(member) for name, member in members.items()}
    if all(converted[name] is member for name, member in members.items()):
        return item
    if isinstance(item, dict):
        return type(item)(converted)
    if isinstance(item, list | tuple):
        return getattr(item, "_make", type(item))(converted.values())
    return replace(item, **converted)


def map_markup(markup: str, change: Change) -> str:
    """Return HTML or SVG with each text changed, also in its animations and in their recipes."""

    def change_attribute(match: re.Match[str]) -> str:
        prefix, value = match.groups()
        if value.startswith(_SVG_URL):
            picture = base64.b64decode(value.removeprefix(_SVG_URL)).decode(errors="replace")
            changed = map_markup(picture, change)
            url = _SVG_URL + base64.b64encode(changed.encode()).decode()
            return match[0] if changed == picture else prefix + url
        if "src=" in prefix:
            return match[0]
        changed = _map_packed(unescape(value), change)
        # A deck compares the run of its lab with this digest, which the masks have changed.
        changed_run = _RUN_DIGEST.sub('"digest": ""', changed)
        return match[0] if changed == unescape(value) else prefix + escape(changed_run)

    def change_token(token: re.Match[str]) -> str:
        if token["tag"]:
            return _ATTRIBUTE.sub(change_attribute, token["tag"])
        if token["script_tag"]:
            return token["script_tag"] + _map_packed(token["script"], change)
        text = unescape(token["text"] or "")
        changed = change(text)
        return token[0] if changed == text else escape(changed, quote=False)

    return _MARKUP.sub(change_token, markup)


def _map_packed(text: str, change: Change) -> str:
    """Change a text that may have compressed parts."""
    parts = _GZIP.split(text)
    parts[::2] = (_map_json(part, change) for part in parts[::2])
    parts[1::2] = (_map_gzip(part, change) for part in parts[1::2])
    return "".join(parts)


def _map_json(text: str, change: Change) -> str:
    """Change the strings of a JSON text, or else the whole text."""
    try:
        data = json.loads(text)
    except ValueError:
        return change(text)
    changed = map_strings(data, change)
    return text if changed is data else json.dumps(changed).replace("</", "<\\/")


def _map_gzip(packed: str, change: Change) -> str:
    try:
        content = base64.b64decode(packed)
        text = gzip.decompress(content).decode()
    except ValueError, OSError, EOFError:  # it only looks like ours
        return packed
    if text.startswith('{"format":"k8sedu trace"'):
        changed = _map_saved_run(content, change)
    else:
        changed_text = _map_json(text, change)
        changed = content if changed_text == text else gzip.compress(changed_text.encode(), mtime=0)
    return base64.b64encode(changed).decode()


def _map_saved_run(content: bytes, change: Change) -> bytes:
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.jsonl.gz")
        path.write_bytes(content)
        map_strings(Trace.load(path), change).save(path)
        return path.read_bytes()
