"""Chinese is drawn with a font of the system, and never as empty boxes."""

from __future__ import annotations

import pytest
from support.pixel_film import relay

from k8sedu.stage.export import ExportError, Options, Pages, letters, png, svg
from k8sedu.stage.marks import Run


@pytest.mark.needs("chinese-font")
def test_chinese_characters_have_their_own_outlines() -> None:
    """Empty boxes would all look the same."""
    one, other = (letters.letters_of(Run(text)) for text in "一领")
    assert len(one.outline.vertices) * 4 < len(other.outline.vertices)
    assert one.advance == pytest.approx(letters.EM, rel=0.02)


def test_without_a_chinese_font_only_chinese_pixels_are_refused(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """English needs no such font, and an SVG uses the reader's."""
    monkeypatch.setattr(letters, "installed_cjk_font", lambda: None)
    letters.letters_of.cache_clear()
    english, chinese = (Pages(relay(), Options(language=it, width=100)) for it in ("en", "zh"))
    assert png.write(english)
    assert "接力" in svg.write(chinese).decode()
    with pytest.raises(
        ExportError, match=r"'接', so save as \.svg or \.html, or add a Chinese font"
    ):
        png.write(chinese)
