import gzip
import os
from pathlib import Path

from k8sedu.publishing.website.hosting import Host, add_meta_tags, compress, sitemap


def test_pages_of_a_published_site_have_complete_addresses() -> None:
    """Messengers show a preview picture only if its address is complete."""
    page = "<title>Raft</title>"
    published = add_meta_tags(page, 'Who "leads"?', "zh/a.html", Host("https://example.org/k8sedu"))
    assert 'content="Who &quot;leads&quot;?"' in published
    assert 'href="https://example.org/k8sedu/zh/a.html"' in published
    assert 'content="https://example.org/k8sedu/preview.png"' in published
    assert "preview" not in add_meta_tags(page, "", "a.html", Host("https://example.org", False))


def test_the_sitemap_lists_pages() -> None:
    """Scripts and pictures are not pages."""
    text = sitemap(["a.html", "index.html", "shared/1.js"], "https://example.org/?a&b")
    assert text.count("<loc>") == 2
    assert "a&amp;b" in text


def test_compressed_copies_are_never_older_than_the_page(tmp_path: Path) -> None:
    """A changed page is compressed again. Without the option, copies are deleted."""
    page, packed = tmp_path / "a.html", tmp_path / "a.html.gz"
    for number, text in enumerate(("one", "two"), start=1):
        page.write_text(text)
        os.utime(page, (4e9 + number, 4e9 + number))
        compress(tmp_path, ["a.html", "a.png"], wanted=True)
        assert gzip.decompress(packed.read_bytes()) == text.encode()
    compress(tmp_path, ["a.html"], wanted=False)
    assert not packed.exists()
