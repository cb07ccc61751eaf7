"""Compile modules inside Pyodide while a site is built: open each laboratory, and save the
bytecode of the modules that it has loaded.

Left out: modules that only some actions load. They remain source code, which is half as large.
"""

from __future__ import annotations

import json
import marshal
import sys
import zipfile
from collections.abc import Iterator
from importlib import import_module
from importlib.util import MAGIC_NUMBER

from k8sedu.stage.browser.encoding import encode
from k8sedu.web.live.laboratories import LABORATORIES, open_from_recipe


def write(path: str) -> None:
    """Write an archive with the bytecode of all modules that laboratories load."""
    for laboratory in LABORATORIES:
        encode(open_from_recipe(json.dumps([laboratory, [], {}, "en", []])).film)
    import_module("k8sedu.web.live.tasks")
    with zipfile.ZipFile(path, "w") as archive:
        for name, data in sorted(_compile_loaded_modules()):
            archive.writestr(name, data)


def _compile_loaded_modules() -> Iterator[tuple[str, bytes]]:
    """Yield the file and the bytecode of each module that was loaded from source."""
    specs = (getattr(module, "__spec__", None) for module in sys.modules.values())
    for spec in {spec.name: spec for spec in specs if spec}.values():
        if spec.name.partition(".")[0] == "k8sedu" and spec.submodule_search_locations:
            continue  # a package reads its public names from its source (`loading/lazy.py`)
        if spec.origin is not None and spec.origin.endswith(".py"):
            code = spec.loader.get_code(spec.name)
            file = spec.name.replace(".", "/")
            if spec.submodule_search_locations is not None:
                file += "/__init__"
            # The 12 bytes are the header's flags, and the time and size of the source.
            yield f"{file}.pyc", MAGIC_NUMBER + bytes(12) + marshal.dumps(code)
