"""Animations of a few shapes, whose times and places a test can state exactly."""

from k8sedu.stage import Document, Frame, Label, Rect, Scene


def make_frame(time_ms, kind="tick", shapes=(), *, actor="", **flags):
    """Return a frame whose caption has its kind and its time."""
    scene = Scene(shapes=tuple(shapes), caption=f"{kind} {time_ms}", card_width=0)
    return Frame(1000 * time_ms, kind, actor, scene, **flags)


def make_film(*frames, **options):
    """Return an animation of frames. A number stands for a frame at that time in ms."""
    frames = tuple(frame if isinstance(frame, Frame) else make_frame(frame) for frame in frames)
    return Document(title="Tiny", frames=frames, **options)


def draw_server(name, x, y):
    """Return a box of 60 × 40 px with its name, around a center."""
    return Rect(f"node/{name}/box", x - 30, y - 20, 60, 40, stroke="ink"), Label(
        f"node/{name}/name", x, y, name
    )
