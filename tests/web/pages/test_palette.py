import re

import pytest

from k8sedu.stage.scenes.theme import PALETTE, PAPER, Theme, contrast
from k8sedu.web.pages.palette import CODE, readable, variables


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_code_can_be_read_on_both_papers(theme: Theme) -> None:
    """Each colour in code has sufficient contrast with its background, and all colours differ."""
    colours = {name: readable(PALETTE[role], theme) for name, role in CODE.items()}
    assert all(contrast(one, PAPER[theme]["card"]) >= 4.5 for one in colours.values())
    assert len(set(colours.values())) == len(CODE)


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_the_style_sheet_knows_the_paper(theme: Theme) -> None:
    """Background, text and accent colours are variables, which the browser's own controls also
    use.
    """
    text = variables(theme)
    assert f"--paper: {PAPER[theme]['paper']}" in text
    assert f"color-scheme: {theme}" in text
    accent = re.search("--accent: (#[0-9A-F]{6})", text)
    assert accent is not None
    assert contrast(accent[1], PAPER[theme]["paper"]) >= 4.5
