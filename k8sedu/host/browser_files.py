"""Where a page must be, so that the user's browser can read it."""

import os
import tempfile
from pathlib import Path

SNAPS = Path("/snap/bin")
"""The folder of Ubuntu's sandboxed programs. A browser from there cannot read /tmp or hidden files.
"""


def is_readable_by_browser(file: Path) -> bool:
    """Return whether every browser on this machine can open the file."""
    path = file.resolve()
    home = Path.home()
    is_visible = path.is_relative_to(home) and not any(
        part.startswith(".") for part in path.relative_to(home).parts
    )
    return is_visible or not SNAPS.is_dir()


def create_page_file() -> Path:
    """Create an empty file that only its owner can read, and that outlasts this process.

    It is in the temporary folder, or in the home directory if a browser may not get there.
    """
    folder = Path(tempfile.gettempdir())
    if not is_readable_by_browser(folder) and os.access(Path.home(), os.W_OK):
        folder = Path.home()
    descriptor, name = tempfile.mkstemp(prefix="k8sedu-", suffix=".html", dir=folder)
    os.close(descriptor)
    return Path(name)
