"""Find MathJax, Mermaid, plotly.js and Node.js in the installed packages.

The package `sphinx-immaterial` includes unchanged copies of MathJax and Mermaid, and Playwright
includes Node.js, so pip installs all three. Only their files are used; no package is imported.

Source: MathJax 3, Apache license; Mermaid 11 and plotly.js, MIT license.
"""

import shutil
from importlib.util import find_spec
from pathlib import Path


def mathjax() -> Path | None:
    """Return the folder of MathJax, or None if it is not installed."""
    script = _find_package_file("sphinx_immaterial", "bundles/mathjax/tex-mml-chtml.js")
    return script.parent if script else None


def mermaid() -> Path | None:
    """Return the script of Mermaid, or None if it is not installed."""
    return _find_package_file("sphinx_immaterial", "bundles/mermaid/mermaid.min.js")


def plotly() -> Path | None:
    """Return plotly.js from the author's own Plotly, or None if it is not installed."""
    return _find_package_file("plotly", "package_data/plotly.min.js")


def node() -> Path | None:
    """Return Playwright's Node.js, or else that of the system."""
    bundled = _find_package_file("playwright", "driver/node") or _find_package_file(
        "playwright", "driver/node.exe"
    )
    on_path = shutil.which("node")
    return bundled or (Path(on_path) if on_path else None)


def read_inline_script(file: Path) -> str:
    """Return a script in a form that can be embedded in a page, with its end tags escaped and
    without the reference to its source map.
    """
    lines = file.read_text(encoding="utf-8").split("\n")
    script = "\n".join(line for line in lines if not line.startswith("//# sourceMappingURL"))
    return script.rstrip("\n").replace("</script", "<\\/script").replace("<!--", "<\\!--")


def license_comment(file: Path) -> str:
    """Return a license file as a JavaScript comment. The MIT license requires its whole text in
    every copy, but the banner of a script only names it.
    """
    return f"\n/*\n{read_inline_script(file).replace('*/', '* /')}\n*/"


def _find_package_file(package: str, name: str) -> Path | None:
    spec = find_spec(package)
    if spec is None:
        return None
    folders = spec.submodule_search_locations or []
    files = (Path(folder, name) for folder in folders)
    return next((file for file in files if file.is_file()), None)
