"""A Jupyter server that lacks a widget extension says so, as on many JupyterHubs."""

import json
import shutil
import sys
from pathlib import Path

import pytest

from browser.chromium import open_lab
from browser.test_steps import ASK, SHOW

pytestmark = pytest.mark.needs("chromium")

NOTICE = ".k8sedu-no-widgets:visible"
CELLS = (
    ASK,
    SHOW,
    "film",
    "lessons.predict('Who?', ['n1', 'n2']);",
    "from k8sedu import raft\nraft.lab(size=3, duration_ms=300)",
    "lessons.begin('map', language='zh')\nlessons.overview()",
)


@pytest.mark.parametrize(
    ("installed", "package", "notices"),
    [
        (["@jupyter-widgets"], "anywidget", [1, 0, 1, 0, 1, 1]),
        (["anywidget"], "jupyterlab_widgets", [1, 0, 1, 1, 1, 1]),
    ],
)
def test_the_cause_is_named(installed, package, notices, *, watch, tmp_path, copied_kernels):
    """The notice replaces the error boxes and the advice to run the cells. Recordings play."""
    extensions = tmp_path / "extensions"
    for name in installed:
        shutil.copytree(Path(sys.prefix, "share/jupyter/labextensions", name), extensions / name)
    config = json.dumps({"LabApp": {"labextensions_path": [str(extensions)]}})
    (tmp_path / "jupyter_lab_config.json").write_text(config, encoding="utf-8")
    paths = {"JUPYTER_PATH": str(copied_kernels), "JUPYTER_CONFIG_PATH": str(tmp_path)}
    with open_lab(tmp_path, **paths) as lab:
        page = watch(width=1280, height=3000).page
        page.goto(f"{lab.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        lab.write("hub.ipynb", *CELLS)
        lab.run_all(page, "hub.ipynb")
        page.locator(NOTICE, has_text=f"已禁用 {package} 扩展").wait_for()
        page.locator(".player h2").nth(1).wait_for()
        cells = page.locator(".jp-CodeCell").all()[: len(CELLS)]
        assert [cell.locator(NOTICE).count() for cell in cells] == notices
        assert f"pip install {package} in the server's" in page.locator(NOTICE).first.inner_text()
        for misleading in ("Run All", "javascript error"):
            assert page.get_by_text(misleading).locator("visible=true").count() == 0


def test_a_healthy_server_shows_no_notice(in_lab):
    """The same cells raise no alarm where both extensions are installed."""
    page = in_lab("healthy.ipynb", *CELLS, shows=".k8sedu-map").page
    page.get_by_role("button", name="client request").wait_for(state="attached")
    assert page.locator("script").evaluate_all(
        "(scripts) => scripts.some((script) => script.text.includes('checkExtensions'))"
    )
    assert page.locator(".k8sedu-no-widgets").count() == 0
