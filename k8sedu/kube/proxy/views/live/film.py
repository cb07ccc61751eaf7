"""The film of a running Service. After an action or an extension, only its new part is read."""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.views.live.moments import FLIGHT_US, TICK_US, LiveMoment, MomentReader
from k8sedu.kube.proxy.views.live.scene import draw_moment
from k8sedu.kube.proxy.views.service.parts import PARTS
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.trace import Trace

SLOWDOWN = 2
SECTION_US = 5 * TICK_US


class LiveFilm(NamedTuple):
    """A film, and a reader at the start of each of its sections."""

    document: Document
    readers: tuple[MomentReader, ...]

    @classmethod
    def of(cls, trace: Trace, node: str, title: Words) -> LiveFilm:
        """Return the film of a whole run, seen from one node."""
        return _read_rest(trace, [MomentReader(trace, node)], title)

    @property
    def node(self) -> str:
        """The node whose client and rules are drawn."""
        return self.readers[0].reader.node

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        # The dots of the first new connections have left before the fork.
        section = max(0, fork_us - FLIGHT_US - TICK_US) // SECTION_US
        rest = _read_rest(trace, self.readers[: section + 1], self.document.title)
        kept = self.document.steps_before(section * SECTION_US)
        return rest._replace(document=splice_films(self.document, rest.document, kept=kept))


def _read_rest(trace: Trace, earlier: Sequence[MomentReader], title: str | Words) -> LiveFilm:
    """Return the film from the last of these readers on."""
    readers = list(earlier)
    moments: list[LiveMoment] = []
    while readers[-1].next_us <= trace.duration_us:
        reader = readers[-1].copy_for(trace)
        moments += reader.read_until(trace, len(readers) * SECTION_US)
        readers.append(reader)
    document = Document(
        title=title,
        frames=_build_frames(moments, PAGE),
        phone=_build_frames(moments, PHONE),
        parts=PARTS,
        spotlight=False,
        slowdown=SLOWDOWN,
    )
    return LiveFilm(document, tuple(readers))


def _build_frames(moments: Sequence[LiveMoment], form: Form) -> FramesOnDemand:
    def draw(index: int) -> Frame:
        moment = moments[index]
        scene = draw_moment(moment, form)
        kind = moment.news_kind or "traffic"
        return Frame(moment.time_us, kind, "", scene, moment.reached, is_key=bool(moment.news_kind))

    return FramesOnDemand([moment.time_us for moment in moments], draw)
