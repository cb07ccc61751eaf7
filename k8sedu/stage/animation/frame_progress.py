"""Show how many frames of a long film are complete. A film is first drawn, then encoded."""

from collections.abc import Iterable

from k8sedu.host.memory_guard import limit_memory, watch_memory
from k8sedu.host.progress import collect_with_progress
from k8sedu.language import Words
from k8sedu.stage.animation.frame_memory import word_drawing_error

DRAWING = Words("Drawing the animation", "正在绘制动画")
ENCODING = Words("Encoding the animation", "正在编码动画")
STEPS = Words("steps", "步")


def collect_frames[FrameT](
    frames: Iterable[FrameT], total: int, activity: Words = DRAWING
) -> tuple[FrameT, ...]:
    """Return the frames of a slow iterator, and show the progress if that takes long.

    >>> collect_frames(iter("abc"), 3)
    ('a', 'b', 'c')
    """
    with limit_memory(word_drawing_error):
        return tuple(collect_with_progress(activity, watch_memory(frames), total, STEPS))
