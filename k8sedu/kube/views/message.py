"""The picture of a message, a moving dot that shows its kind or its outcome."""

from k8sedu.kube.views.looks import MESSAGE_LOOKS
from k8sedu.stage.scenes.motion import Number
from k8sedu.stage.scenes.shapes import Token


def message(
    own: str,
    x: Number,
    y: Number,
    kind: str,
    *,
    r: float = 6,
    text: str = "",
    opacity: Number = 1.0,
    layer: int = 3,
) -> Token:
    """Return the dot of a message. `kind` is a key of `MESSAGE_LOOKS`. A large dot can contain a
    letter.

    >>> message("reply", 0, 0, "answered", r=12).icon
    'check'
    """
    look = MESSAGE_LOOKS[kind]
    is_solid = look.fill == "solid"
    # The palette has no "on:ink", so a letter on a dot of ink takes the color of the paper.
    text_fill = "paper" if text and look.role == "ink" and is_solid else None
    return Token(
        own,
        x,
        y,
        text=text,
        text_fill=text_fill,
        icon=look.icon or None,
        r=r,
        fill=look.role if is_solid else "paper",
        stroke=look.role,
        tail=0,
        opacity=opacity,
        layer=layer,
    )
