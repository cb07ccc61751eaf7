"""An edited lesson that no longer fits the package, in the JupyterLab of `k8sedu lab`."""

import json
import os
from pathlib import Path
from typing import Any

import pytest
from compat.released_lessons import read_lessons

from browser.chromium import PATIENCE_MS, open_lab
from k8sedu.course.reader import copies, launch

pytestmark = pytest.mark.needs("chromium")

OLD = "02_raft_log.ipynb"
NEW = "02_raft_log_new.ipynb"
SHOWS = "(path) => jupyterapp.shell.currentWidget?.context?.path === path"


def test_the_banner_and_links_lead_to_the_new_copy(
    tmp_path: Path, copied_kernels: Path, browser: Any
) -> None:
    """The old copy opens as it is, and none of its cells runs by itself."""
    folder, settings = tmp_path / "lessons", tmp_path / "settings"
    folder.mkdir()
    notebook = read_lessons("0.6.0")[OLD]
    notebook["cells"][0]["source"] = f"My note, and [a link]({OLD})"
    (folder / OLD).write_text(json.dumps(notebook), encoding="utf-8")
    copies.copy_lessons(copies.home(), folder)
    launch.write(settings, {}, folder)
    paths = os.pathsep.join(map(str, (copied_kernels, settings)))
    with (
        open_lab(folder, JUPYTER_PATH=paths, JUPYTER_CONFIG_PATH=str(settings)) as lab,
        browser.new_page() as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.goto(f"{lab.url}/lab/tree/{OLD}")
        banner_link = page.locator(".k8sedu-outdated").get_by_role("link", name=NEW)
        banner_link.wait_for()
        assert page.locator(".k8sedu-lesson").count() == 0
        for link in (banner_link, page.get_by_role("link", name="a link", exact=True)):
            page.evaluate(
                "(path) => void jupyterapp.commands.execute('docmanager:open', { path })", OLD
            )
            page.wait_for_function(SHOWS, arg=OLD)
            link.click()
            page.wait_for_function(SHOWS, arg=NEW)
        page.locator(".k8sedu-lesson").wait_for()
