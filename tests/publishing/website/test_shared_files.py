import base64
import re
from pathlib import Path

import pytest

from k8sedu.markup.embedding import write_drawings_as_text
from k8sedu.publishing.website.shared_files import MIN_PART_LENGTH, extract_shared_files
from k8sedu.web.pages.page import render_player_scripts


@pytest.mark.parametrize("write_page", [str, write_drawings_as_text], ids=["deck", "lesson"])
def test_pages_share_large_parts(tmp_path: Path, write_page) -> None:
    """The player, a chart, a script, a module and a style have one file each for all pages, and a
    damaged file is written again. Small parts stay in the page.
    """
    chart = b"<svg>" + b" " * MIN_PART_LENGTH + b"</svg>"
    small, large = "<script>1</script>", f"<script>{'2' * MIN_PART_LENGTH}</script>"
    page = write_page(
        f"<style>{'a' * MIN_PART_LENGTH}</style>{small}{large}{render_player_scripts('python.js')}"
        f'<script type="module">\n{"3" * MIN_PART_LENGTH}</script>'
        f'<img src="data:image/svg+xml;base64,{base64.b64encode(chart).decode()}" alt="">'
    )
    top, paths = extract_shared_files(page, tmp_path, "a.html")
    (tmp_path / paths[0]).write_text("damaged")
    deep, same = extract_shared_files(page, tmp_path, "zh/slides/a.html")
    assert paths == same == sorted(f"shared/{path.name}" for path in tmp_path.glob("shared/*"))
    assert sorted(path.rpartition(".")[2] for path in paths) == ["css", "js", "js", "js", "svg"]
    assert deep.replace("../../", "") == top
    assert (tmp_path / paths[0]).read_text() != "damaged"
    assert small in top
    assert ' data-python="python.js"' in top
    assert len(top) < 400
    links = re.findall(r'"(shared/[^"]*svg)"', top)
    assert [(tmp_path / link).read_bytes() for link in links] == [chart]
