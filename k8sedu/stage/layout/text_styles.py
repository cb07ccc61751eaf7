"""Named styles for lines of text, so that the same kind of text looks the same in every picture.

Each style creates a `Label`, and takes the same arguments. Its text starts at `x`; in a style whose
name ends in `_right`, the text ends there. For centered text, use `Label` itself.

>>> label = muted_text("disk", 0, 40, "memory", size=14)
>>> label.anchor, label.fill, label.size
('start', 'muted', 14)
"""

from functools import partial

from k8sedu.stage.scenes.shapes import Label

body_text = partial(Label, anchor="start")
"""Ordinary text."""
body_right = partial(Label, anchor="end")

bold_text = partial(Label, anchor="start", weight=600)
"""A name or a heading."""
bold_right = partial(Label, anchor="end", weight=600)

muted_text = partial(Label, anchor="start", fill="muted")
"""Text that explains something else, and must not compete with it."""
muted_right = partial(Label, anchor="end", fill="muted")
