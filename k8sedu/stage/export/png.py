"""One step as a PNG."""

import io

from PIL.PngImagePlugin import PngInfo

from k8sedu.stage.export.canvas import picture, pixels_of
from k8sedu.stage.export.options import ExportError
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.rendering.alternatives import join_sentences

WIDTH = 1_920


def write(pages: Pages) -> bytes:
    """Return the chosen step, by default the last one, described by its caption and state."""
    if pages.options.steps is not None and len(pages) > 1:
        raise ExportError(
            f"a PNG shows one step, but got the steps {pages.first} to {pages.last}; choose one"
            " step, or save as .pdf, .pptx or .gif"
        )
    page = pages.page(pages.last)
    width = pages.options.width or WIDTH
    image = picture(page.marks, pixels_of((pages.width, pages.height), width), width / pages.width)
    metadata = PngInfo()
    metadata.add_text("Software", "k8sedu")
    caption = page.caption if pages.options.caption else ""  # the picture may be a question
    if description := join_sentences([caption, pages.describe_state(page.step)]):
        metadata.add_itxt("Description", description)
    content = io.BytesIO()
    image.convert("RGB").save(content, "PNG", pnginfo=metadata)
    return content.getvalue()
