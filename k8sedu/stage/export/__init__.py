"""Export: an animation as a picture, a video, a document or slides, without a browser.

Read in this order:

- `options`: what you can ask for: language, theme, steps, title and caption
- `pages`: the steps of an animation as lists of marks on paper of one size
- `formats`: the writer for each suffix, and `save`
- `letters`, `canvas`: fonts, and marks drawn with matplotlib
- `playback`: the pictures between the steps; `tracks`: the same as elements that move
- `drawingml`, `native_shapes`, `presentation`: text, shapes and slides in PowerPoint's XML
- `template`: the layouts and placeholders that the slides fill
- `png`, `svg`, `gif`, `mp4`, `pdf`, `powerpoint`, `embed` (HTML): writers
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.stage.export.formats import save as save
    from k8sedu.stage.export.options import ExportError as ExportError
    from k8sedu.stage.export.options import Options as Options
    from k8sedu.stage.export.pages import Pages as Pages

attach(__name__)
