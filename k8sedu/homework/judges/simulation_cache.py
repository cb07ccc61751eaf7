"""Remember the results of simulations, so that equal answers in a class need only one simulation.

The result of a simulation depends only on its arguments. These arguments and the language of the
messages are the key under which it is stored. `grade` and `feedback` also keep the results in a
folder beside the marks, which all their processes use, and which makes the next call faster. The
name of the folder depends on the content of this package and on the versions of the others, because
a changed model may have different results.

A student's code cannot reach the folder, because the sandbox contains only the student's own files.
Without a sandbox, the folder is not used.
"""

import json
import shutil
from collections import OrderedDict
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache, wraps
from hashlib import sha256
from pathlib import Path
from typing import Any

from k8sedu.host.gc_pauses import short_lived
from k8sedu.language import language
from k8sedu.outputs.fingerprints import digest_installation
from k8sedu.outputs.private import create_private_folder, write_private

RESULTS_MAX = 200
"""Maximum number of results that a process keeps in memory."""
PREFIX = "_simulated"
"""Prefix of the folder's name."""

_recent_results: OrderedDict[str, str] = OrderedDict()
"""Key → result as JSON, for the most recent results in this process."""
_cache_parent: Path | None = None


def set_cache_parent(marks: Path | None) -> None:
    """Share results through a folder in this one. If it is None, use only the results of this
    process.
    """
    global _cache_parent
    _cache_parent = marks


@lru_cache(maxsize=1)  # this reads the whole package, so it waits for the first simulation
def prepare_cache_folder(results: Path) -> Path:
    """Return the folder, next to the marks, for results that the installed package versions have
    simulated. Delete the folders of other versions.
    """
    folder = results / f"{PREFIX}-{digest_installation()[:12]}"
    for old in results.glob(f"{PREFIX}-*"):
        if old != folder:
            shutil.rmtree(old, ignore_errors=True)
    return folder


def cache_simulation[**P, ResultT](
    restore: Callable[[Any], Any],
) -> Callable[[Callable[P, ResultT]], Callable[P, ResultT]]:
    """Store the results of the decorated simulation. Its arguments need a unique `repr`, and JSON
    must be able to store its result.

    Args:
        restore: converts JSON data back to the result.

    >>> runs = []
    >>> @cache_simulation(tuple)
    ... def simulated(text):
    ...     runs.append(text)
    ...     return (text, len(text))
    >>> simulated("a"), simulated("a"), runs
    (('a', 1), ('a', 1), ['a'])
    """

    def decorate(simulate: Callable[P, ResultT]) -> Callable[P, ResultT]:
        @wraps(simulate)
        def result_of(*args: P.args, **kwargs: P.kwargs) -> ResultT:
            arguments = repr((simulate.__module__, simulate.__qualname__, language(), args, kwargs))
            key = sha256(arguments.encode(errors="replace")).hexdigest()
            result_json = _load_result(key)
            if result_json is None:
                with short_lived():
                    result_json = json.dumps(simulate(*args, **kwargs), ensure_ascii=False)
                _store_result(key, result_json)
            restored: ResultT = restore(json.loads(result_json))
            return restored

        return result_of

    return decorate


def _load_result(key: str) -> str | None:
    if key in _recent_results:
        return _recent_results[key]
    if _cache_parent is not None:
        with suppress(OSError, ValueError):  # the result is missing or damaged
            result_json = (prepare_cache_folder(_cache_parent) / f"{key}.json").read_text(
                encoding="utf-8"
            )
            json.loads(result_json)
            _keep_in_memory(key, result_json)
            return result_json
    return None


def _store_result(key: str, result_json: str) -> None:
    _keep_in_memory(key, result_json)
    if _cache_parent is not None and _cache_parent.is_dir():
        with suppress(OSError, ValueError):  # a full disk, or a text that is not Unicode
            create_private_folder(prepare_cache_folder(_cache_parent))
            write_private(prepare_cache_folder(_cache_parent) / f"{key}.json", result_json)


def _keep_in_memory(key: str, result_json: str) -> None:
    _recent_results[key] = result_json
    if len(_recent_results) > RESULTS_MAX:
        _recent_results.popitem(last=False)
