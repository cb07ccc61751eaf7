"""Count the variants in a quiz file, so that a smaller quiz does not replace it by accident."""

import re
from pathlib import Path

from k8sedu.outputs.kinds import QUIZ_PDF, member

KEY_ENDING = "-key.pdf"


def count_variants(path: Path) -> int | None:
    """Return the number of variants in a file of `k8sedu quiz`: 0 if there is no file, and None if
    the file does not reveal the number.
    """
    content = path.read_bytes() if path.is_file() else b""
    if not content:
        return 0
    if path.suffix == ".zip":  # a figure's name starts with the number of its variant
        return len(set(re.findall(rb"_figures/(\d+)", member(content, "imsmanifest.xml"))))
    if path.suffix == ".xml":  # each category has one question of every variant
        categories = content.count(b'<question type="category"')
        return content.count(b'<question type="multichoice"') // max(categories, 1)
    if not QUIZ_PDF.has_form(content):
        return None
    if stated := re.search(rb"/Subject \(Variants: (\d+)\)", content):
        return int(stated[1])
    # The PDF files of 0.4.0 state no number, but their sheets have one page for each variant.
    if path.name.endswith(KEY_ENDING):
        # For an answer key, count the pages of its question sheets.
        return count_variants(path.with_name(path.name.replace(KEY_ENDING, ".pdf"))) or None
    return len(re.findall(rb"/Type /Page\b", content))
