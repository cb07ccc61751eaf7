"""The release of k8sedu whose behavior the models follow, unless a call names another one.

>>> get_defaults().etcd
'3.6.6'
>>> with use_defaults("0.7.0"):
...     get_defaults().etcd
'3.5.1'

This one value selects the releases of etcd and kube-proxy, and the corrections that a model has
(`k8sedu.corrections`). An assignment or an exam must keep its answers when k8sedu is upgraded, so
it runs with the defaults that it shipped with. A model reads the defaults once, when it is created,
and a run stores what it has read. A later change therefore affects neither a run nor its forks.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple, cast

from k8sedu.corrections import Correction
from k8sedu.errors import K8sEduError
from k8sedu.host.running_notebook import read_defaults_variable
from k8sedu.releases import ETCD, KUBERNETES

OLDER_SETTING = "is_corrected"
"""The switch with which 0.8.0 chose between its own defaults and those of 0.7.0."""


class DefaultsError(K8sEduError, ValueError):
    """The text is not a version of k8sedu."""


class Defaults(NamedTuple):
    """The behavior of the models in one release of k8sedu. Later releases compare as greater.

    >>> ORIGINAL < CURRENT, ORIGINAL.has(Correction.DROPPED_WRITES)
    (True, False)
    """

    numbers: tuple[int, int]
    """The major and the minor number. A patch release never changes a default."""
    etcd: str
    kube_proxy: str

    @property
    def version(self) -> str:
        """The release as `use_defaults` takes it."""
        return "{}.{}.0".format(*self.numbers)

    def has(self, correction: Correction) -> bool:
        """Return whether the models of this release have a correction."""
        return self.numbers >= correction.since


ORIGINAL = Defaults((0, 7), etcd="3.5.1", kube_proxy="1.30")
"""The defaults of all releases up to 0.7.0."""
FIRST_CORRECTED = Defaults((0, 8), etcd="3.6.6", kube_proxy="1.35")
CURRENT = Defaults((0, 9), etcd=ETCD, kube_proxy=KUBERNETES)
NEWEST_FIRST = (CURRENT, FIRST_CORRECTED, ORIGINAL)


# -- the choice of a program -----------------------------------------------------------------------


class _Choice(NamedTuple):
    """What a program has chosen."""

    defaults: Defaults
    oldest: Defaults
    """The oldest defaults that a restored lab may return to."""


_chosen: _Choice | None = None


def get_defaults() -> Defaults:
    """Return the defaults that a new model gets."""
    if _chosen is not None:
        return _chosen.defaults
    if version := read_defaults_variable():
        return find_defaults(version)
    return CURRENT


def set_defaults(version: str) -> None:
    """Give all models that are created from now on the defaults of this version of k8sedu.

    Raises:
        DefaultsError: the text is not a version.
    """
    global _chosen  # one choice serves all cells of a notebook
    defaults = find_defaults(version)
    _chosen = _Choice(defaults, oldest=defaults)


@contextmanager
def use_defaults(version: str) -> Iterator[None]:
    """Give the models that are created in this block the defaults of this version of k8sedu.

    Raises:
        DefaultsError: the text is not a version.
    """
    global _chosen  # as in `set_defaults`
    previous = _chosen
    set_defaults(version)
    try:
        yield
    finally:
        _chosen = previous


def require_defaults(oldest: Defaults) -> None:
    """Rule out older defaults, also for restored labs. Too old a choice becomes the newest one."""
    global _chosen  # as in `set_defaults`
    defaults = get_defaults()
    _chosen = _Choice(defaults if defaults >= oldest else CURRENT, oldest)


def list_fallbacks() -> list[Defaults]:
    """Return the earlier defaults with which to try a saved lab that gives another run today.

    A saved lab does not say which release wrote it. A program's own choice always holds.

    >>> with use_defaults("0.8.0"):
    ...     list_fallbacks()
    []
    """
    oldest = _chosen.oldest if _chosen else ORIGINAL
    return [defaults for defaults in NEWEST_FIRST if oldest <= defaults < get_defaults()]


# -- the setting `defaults` ------------------------------------------------------------------------


def find_defaults(version: str) -> Defaults:
    """Return the defaults that this version of k8sedu shipped with.

    Raises:
        DefaultsError: the text is not a version.
    """
    numbers = _parse_version(version)
    return next((defaults for defaults in NEWEST_FIRST if defaults.numbers <= numbers), ORIGINAL)


def _parse_version(version: object) -> tuple[int, int]:
    match = re.fullmatch(r"(0)\.(\d{1,4})(\.\w+)*", version) if isinstance(version, str) else None
    if match is None:
        raise DefaultsError(f"got {version!r:.60}, expected a version of k8sedu such as '0.7.0'.")
    return int(match[1]), int(match[2])


def read_defaults(setting: str | bool | None) -> Defaults:  # noqa: FBT001 (it is no switch)
    """Return what the setting `defaults` means. A boolean is a value of `OLDER_SETTING`.

    >>> [read_defaults(setting).version for setting in ("0.3.0", False, True)]
    ['0.7.0', '0.7.0', '0.8.0']

    Raises:
        DefaultsError: the setting is not a version.
    """
    if setting is None:
        return get_defaults()
    if setting in (False, True):
        return FIRST_CORRECTED if setting else ORIGINAL
    return find_defaults(cast("str", setting))


def rename_older_setting(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings of a scenario or a run with `defaults` in place of `OLDER_SETTING`.

    >>> rename_older_setting({"size": 3, OLDER_SETTING: False})
    {'size': 3, 'defaults': False}
    """
    renamed = dict(settings)
    if OLDER_SETTING in renamed:
        renamed.setdefault("defaults", renamed.pop(OLDER_SETTING))
    return renamed


def write_stored_defaults(defaults: Defaults) -> dict[str, Any]:
    """Return the parameters in which a run stores its defaults. They are part of its digest, so
    each release's defaults keep the form that this release gave them.
    """
    if defaults == ORIGINAL:
        return {}
    if defaults == FIRST_CORRECTED:
        return {OLDER_SETTING: True}
    return {OLDER_SETTING: True, "defaults": defaults.version}


def read_stored_defaults(parameters: Mapping[str, Any]) -> Defaults:
    """Return the defaults of a run of etcd, a Service or a cluster, from its parameters."""
    return read_defaults(parameters.get("defaults", parameters.get(OLDER_SETTING, False)))


def compute_older_setting(holder: Any) -> bool:
    """Return `OLDER_SETTING` for an object with `defaults`, which older programs still read."""
    setting = holder.defaults
    return (setting if isinstance(setting, Defaults) else read_defaults(setting)) > ORIGINAL
