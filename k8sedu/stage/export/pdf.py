"""An animation as PDF: one page for each step, with vector shapes and real text.

All pages have the size of the picture, so Beamer can show them as overlays of one frame.

Left out: several steps on one sheet, which every print dialog offers.
"""

import io

import matplotlib as mpl
from matplotlib.backends.backend_pdf import PdfPages

from k8sedu.stage.export.canvas import figure_of
from k8sedu.stage.export.pages import Pages


def write(pages: Pages) -> bytes:
    """Return the pages as PDF. The same pages give the same bytes."""
    stream = io.BytesIO()
    metadata = {"Title": pages.title, "Creator": "k8sedu", "CreationDate": None}
    with mpl.rc_context():
        # The user's style must not crop the pages, nor choose font type 42, which poppler
        # reports as a mismatch for Noto Sans CJK.
        mpl.rcdefaults()
        with PdfPages(stream, metadata=metadata) as file:
            for page in pages:
                file.savefig(figure_of(page.marks, (pages.width, pages.height)))
    return stream.getvalue()
