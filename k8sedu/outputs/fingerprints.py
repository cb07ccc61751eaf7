"""Digests that show whether a stored result is still current."""

from functools import cache
from hashlib import sha256
from importlib.metadata import distributions
from importlib.resources import files
from pathlib import Path


@cache
def digest_installation() -> str:
    """Return a digest of this package's files and of the versions of all installed packages."""
    hasher = sha256()
    for package in sorted(
        {f"{distribution.name} {distribution.version}" for distribution in distributions()}
    ):
        hasher.update(package.encode())
    package_folder = Path(str(files("k8sedu")))
    for path in sorted(package_folder.rglob("*")):
        name = path.relative_to(package_folder).as_posix()
        if path.is_file() and path.suffix != ".pyc" and not name.startswith("notebooks/"):
            hasher.update(f"{name} {digest(path)}".encode())
    return hasher.hexdigest()


def digest(path: Path) -> str:
    """Return the digest of a file, or an empty string if there is none."""
    return sha256(path.read_bytes()).hexdigest() if path.is_file() else ""
