"""Steps whose frames are compressed. A frame takes about ten times the memory of its step."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, NamedTuple

from k8sedu.trace.frozen import Frozen
from k8sedu.trace.packing import PackedList
from k8sedu.trace.step import Step

_FRAME_FIELD = Step._fields.index("frame")
_is_packing: ContextVar[bool] = ContextVar("is_packing", default=False)


class _PackedFrames(NamedTuple):
    """The frames of consecutive steps."""

    first_index: int
    frames: PackedList[Frozen | None]


class PackedStep(Step):
    """A step that unpacks its frame when the frame is read, and otherwise acts like a `Step`."""

    __slots__ = ()

    @property
    def frame(self) -> Frozen | None:
        """The state of the model after this step."""
        packed: Any = tuple.__getitem__(self, _FRAME_FIELD)
        frame: Frozen | None = packed.frames[self.index - packed.first_index]
        return frame

    def _unpack(self) -> Step:
        return Step(self.index, self.time_us, self.kind, self.actor, self.detail, self.frame)

    @classmethod
    def _make(cls, iterable: Iterable[Any]) -> Step:  # type: ignore[override]  # for _replace, which calls it
        return Step(*iterable)

    def __iter__(self) -> Iterator[Any]:
        return iter(self._unpack())

    def __getitem__(self, index: Any) -> Any:
        return self._unpack()[index]

    def __eq__(self, other: object) -> bool:
        return self is other or self._unpack() == other

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(self._unpack())

    def __reduce__(self) -> tuple[Any, ...]:
        return Step, tuple(self)

    def __repr__(self) -> str:
        return repr(self._unpack())


def pack_steps(steps: Sequence[Step]) -> Iterator[Step]:
    """Yield steps that equal these consecutive ones, with their frames compressed.

    >>> step = Step(7, 900, "crash", "n1", Frozen(), Frozen(leader="n2"))
    >>> [packed] = pack_steps([step])
    >>> packed == step, packed.frame
    (True, Frozen(leader='n2'))
    """
    if not steps:
        return
    packed: Any = _PackedFrames(steps[0].index, PackedList.of(step.frame for step in steps))
    for step in steps:
        if step.frame:
            yield PackedStep(step.index, step.time_us, step.kind, step.actor, step.detail, packed)
        else:
            yield step


def has_frame(step: Step) -> bool:
    """Return whether a step has a frame, without unpacking it."""
    return isinstance(step, PackedStep) or bool(step.frame)


@contextmanager
def pack_old_steps() -> Iterator[None]:
    """Let each checkpoint in this block compress the frames of much earlier steps. A lab does this
    while it extends its run, because it seldom reads those frames again.
    """
    token = _is_packing.set(True)
    try:
        yield
    finally:
        _is_packing.reset(token)


def is_packing_steps() -> bool:
    """Return whether the caller runs inside `pack_old_steps`."""
    return _is_packing.get()
