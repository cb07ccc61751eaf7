"""Tests for the Pages workflow, and for the site that it builds."""

import re
import shlex
import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urljoin, urlsplit

import pytest
import yaml
from browser.chromium import PATIENCE_MS, Watched
from generator import pages

ROOT = Path(__file__).parents[2]
PREFIX = "k8sedu"


def test_the_workflow_uploads_what_it_builds() -> None:
    """The workflow calls this builder with the address that the host reports."""
    workflow = yaml.safe_load((ROOT / ".github/workflows/pages.yml").read_text(encoding="utf-8"))
    *_, build, upload = workflow["jobs"]["build"]["steps"]
    folder = upload["with"]["path"]
    assert shlex.split(build["run"]) == ["python", "-m", pages.__name__, folder, "$ADDRESS"]
    assert ROOT / build["env"]["PYTHONPATH"] == pages.DOCS
    assert "outputs.base_url" in build["env"]["ADDRESS"]


@pytest.fixture
def address(tmp_path: Path) -> Iterator[str]:
    """Serve the test's folder, and return the address of a site below a path prefix."""
    handler = partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/{PREFIX}/"
        server.shutdown()


def list_linked_paths(site: Path, address: str) -> set[str]:
    """Return the path on the server of everything that a page of the site links to or loads."""
    links = set()
    for page in site.rglob("*.html"):
        text = re.sub(r"(?s)(<script\b[^>]*>).*?</script>", r"\1", page.read_text("utf-8"))
        page_address = address + page.relative_to(site).as_posix()
        targets = re.findall(r'<(?:a|img|script|link)\b[^>]* (?:src|href)="([^"]+)', text)
        links |= {urlsplit(urljoin(page_address, target)) for target in targets}
    return {unquote(link.path) for link in links if link.netloc == urlsplit(address).netloc}


@pytest.mark.nightly
@pytest.mark.needs("chromium", "npm")
def test_the_site_works_below_a_path_prefix(tmp_path: Path, address: str, browser: Any) -> None:
    """No link is dead, and a visitor gets from the manual to a lab that answers.

    One lesson stands for the core path. test_manual.py checks the pictures of the gallery.
    """
    site = tmp_path / PREFIX
    pages.build_course(site, address, "raft_election")
    pages.build_manual(site, ["--define=gallery_pictures=0"])
    paths = {path for path in list_linked_paths(site, address) if "/gallery/pictures/" not in path}
    assert f"/{PREFIX}/course/zh/01_raft_election.html" in paths
    assert [path for path in paths if not path.startswith(f"/{PREFIX}/")] == []
    assert [path for path in paths if not (tmp_path / path[1:]).exists()] == []
    watched = Watched(browser.new_page())
    page = watched.page
    page.set_default_timeout(PATIENCE_MS)
    page.goto(address)
    page.get_by_role("link", name="Try the core path").click()
    page.locator('a[href="01_raft_election.html"]:visible').first.click()
    editor = page.locator("textarea:visible").first
    editor.fill("print(6 * 7, 'from Python')")
    editor.press("Shift+Enter")
    page.get_by_text("42 from Python").wait_for()
    assert [url for url in watched.requests if "python.js" in url] != []
    assert [url for url in watched.requests if re.match(f"(?!{address})http", url)] == []
    page.close()
