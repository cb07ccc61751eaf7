"""The development tools from npm that `.ci/js-tools` installs."""

from __future__ import annotations

import os
from pathlib import Path

import pytest


def js_tool(file: str) -> Path:
    """Return a file of an installed tool; skip the test with the reason if it is missing."""
    folder = os.environ.get("K8SEDU_JS_TOOLS", "")
    path = Path(folder, "node_modules", file).absolute()
    if not folder or not path.exists():
        name = file.partition("/")[0]
        pytest.skip(f"{name} is not installed; set K8SEDU_JS_TOOLS=DIR after .ci/js-tools DIR")
    return path
