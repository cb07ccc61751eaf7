"""Send a long film in pieces: first its key steps, then the stretches that the reader goes to.

The key steps are an ordinary encoded film, which a saved notebook plays. The widget also gets the
`outline` of the whole film, from which `js/stretches.js` makes a film with gaps between the key
steps. The kernel keeps nothing of a stretch, so watching a long film does not fill its memory.
"""

from dataclasses import replace

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import as_bilingual
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import select_film_steps
from k8sedu.stage.animation.frame_memory import guard_memory
from k8sedu.stage.animation.long_runs import find_key_steps
from k8sedu.stage.animation.pacing import estimate_stops
from k8sedu.stage.browser.encoding import Encoder, Json, TableSizes
from k8sedu.stage.browser.patches import Encoded, encode_all_frames

STRETCH = 100
"""The number of frames that the kernel draws for one request."""


@pause_gc()
def encode_key_steps(film: Document, *, with_phone: bool) -> Encoded:
    """Encode the key steps of a film, with the outline of all its steps."""
    steps = find_key_steps(film)
    key_film = replace(
        select_film_steps(film, steps),
        pace=film.pace,
        lecture=film.lecture,
        start=None if film.start is None else steps.index(film.start),
    )
    reads_ms, moves_ms = zip(*estimate_stops(film), strict=True)
    times_us = [film.time_of(step) for step in range(len(film.frames))]
    outline = {
        "key_steps": steps,
        "times": times_us,
        "reads": reads_ms,
        "moves": moves_ms,
        "jumps": [[as_bilingual(jump.label), jump.steps] for jump in film.jumps],
        "end_us": film.last_us,
    }
    encoded = encode_all_frames(key_film, with_phone=with_phone)
    return encoded._replace(json=encoded.json | {"all_steps": len(film.frames), "outline": outline})


@pause_gc()
@guard_memory(keeps_frames=False)
def encode_stretch(film: Document, step: int, *, words: int, for_phone: bool) -> dict[str, Json]:
    """Encode the stretch that contains a step. Its texts are numbered after the `words` that the
    browser has.
    """
    first = step - step % STRETCH
    frames = film.phone if for_phone and film.phone else film.frames
    stretch = Document(title="", frames=frames[first : first + STRETCH])
    return Encoder(after=TableSizes(words=words)).film(stretch) | {"first": first}
