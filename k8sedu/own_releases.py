"""The releases of k8sedu itself, for data that only one of them can continue, such as a class.

A patch release changes no result, so only the first two numbers of a version count.

>>> is_same_release("0.9.0", "0.9.2"), is_same_release("0.9.0", "0.10.0")
(True, False)
"""

import re

COMMITS = {
    "0.1.0": "9d75820c08d20b2c116d1da7f9a9a90fff497d16",
    "0.2.0": "1afbf2ff0e166adeec2dea72cd2403462ac7e14b",
    "0.3.0": "622044d0ac130e8d98fa3f51bec973f88c652a04",
    "0.4.0": "06d6c82854b611856cdcb28dea28e1f58181e75e",
    "0.5.0": "01b30eecc3c7bf049c59b075f9625ac22c948d2c",
    "0.6.0": "8d2fdfb9372e19ba8f9a9a271c86ff2f249ad1d2",
    "0.7.0": "f07c666e6986de2fb361d11ce29caf27692d0bdb",
    "0.8.0": "65652130954d41200e0ff46e6b2c006f13fdc974",
    "0.9.0": "399803a44d70a130138a0c21d6787ddfd920141c",
}
"""The commit of each earlier release. k8sedu is on no package index, so it is installed by that."""
VERSION = re.compile(r"\d{1,4}\.\d{1,4}\.\w{1,12}", re.ASCII)

_named_version = ""


def is_same_release(first: str, second: str) -> bool:
    """Return True if two versions differ at most in their patch number."""
    return first.split(".")[:2] == second.split(".")[:2]


def rank_release(version: str) -> tuple[int, ...]:
    """Return the key by which releases are ordered."""
    return tuple(map(int, version.split(".")[:2]))


def find_commit(version: str) -> str:
    """Return the commit of an earlier release, or an empty string for any other version."""
    matches = (commit for release, commit in COMMITS.items() if is_same_release(release, version))
    return next(matches, "")


def set_defaults(version: str) -> None:
    """Select nothing: the models have one behavior. Homework that 0.8.0 or 0.9.0 handed out makes
    this call, from which `check` knows that the class uses one of these releases.
    """
    global _named_version  # one call serves all cells of a notebook
    _named_version = version


def get_named_version() -> str:
    """Return the argument of the last `set_defaults`, or an empty string."""
    return _named_version
