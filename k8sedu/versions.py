"""Show the installed versions, to include them in a question or a bug report.

Left out: the versions of programs that are not Python packages, which `k8sedu doctor` finds.
"""

import platform
from importlib import metadata

PACKAGES = (
    "k8sedu",
    "simpy",
    "anywidget",
    "ipywidgets",
    "matplotlib",
    "numpy",
    "pandas",
    "click",
    "tqdm",
    "jupyterlab",
    "distributed",
)
"""The packages that can affect a run or a picture, in the order in which they are printed."""


def versions() -> dict[str, str | None]:
    """Return the versions of Python and of each package in `PACKAGES`, with `None` for packages
    that are not installed.

    >>> versions()["python"] == platform.python_version()
    True
    """
    return {"python": platform.python_version(), **{name: version_of(name) for name in PACKAGES}}


def version_of(package: str) -> str | None:
    """Return the installed version of a package without importing it.

    >>> version_of("no-such-package") is None
    True
    """
    try:
        return metadata.version(package)
    except metadata.PackageNotFoundError:
        return None


def show_versions() -> None:
    """Print the versions to add to a question, one line per package."""
    version_list = {"platform": platform.platform(), **versions()}
    width = max(map(len, version_list))
    print(  # noqa: T201 (its purpose is to print)
        "\n".join(
            f"{name:<{width}}  {version or 'not installed'}"
            for name, version in version_list.items()
        )
    )
