from pathlib import Path

import matplotlib as mpl
import pytest
from support.documents import difference, election, letters, pdf_images, pdf_texts

from k8sedu.stage.export import Options, Pages, pdf, save
from k8sedu.stage.export.canvas import picture


@pytest.mark.needs("poppler")
@pytest.mark.parametrize(
    "options",
    [
        Options(short=True),
        pytest.param(
            Options(steps=(20, 60), language="zh", theme="dark", title=False),
            marks=pytest.mark.needs("chinese-font"),
        ),
    ],
)
def test_each_page_shows_its_step(tmp_path: Path, options: Options) -> None:
    """Poppler reads exactly the step's text from each page, and draws the step's shapes."""
    if options.language == "zh" and mpl.__version_info__ < (3, 11):
        pytest.skip("Chinese as real text needs matplotlib 3.11")
    pages, path = Pages(election(), options), save(election(), tmp_path / "vote.pdf", options)
    assert len(pages) > 2
    for page, text, image in zip(pages, pdf_texts(path), pdf_images(path, 600), strict=True):
        assert letters([text]) == letters(mark.text for mark in page.marks)
        assert difference(image, picture(page.marks, image.size, 600 / pages.width)) < 0.005


def test_the_style_of_the_user_changes_nothing() -> None:
    """Settings of matplotlib neither crop the pages nor change their fonts, and they are kept."""
    pages = Pages(election(), Options(step=0))
    plain = pdf.write(pages)
    with mpl.rc_context({"savefig.bbox": "tight", "pdf.fonttype": 42, "pdf.use14corefonts": True}):
        assert pdf.write(pages) == plain
        assert mpl.rcParams["pdf.fonttype"] == 42
