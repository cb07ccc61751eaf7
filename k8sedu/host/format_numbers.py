"""Refuse stored data in the format of a newer release, before anything overwrites it.

Two releases often share a folder, for example on a laptop and on a university's server. The older
one would take the newer one's file for damaged, and replace it.

A JSON file has its number under the key "format", and a data folder has it in `format.json`.
Without a number, the format is 1. A release that changes a format must raise its number.
"""

import re
import sys
from functools import cache

from k8sedu.errors import K8sEduError
from k8sedu.language import Words

FOLDER_FORMAT = "format.json"
NUMBERED = re.compile(r"(?P<kind>.* )?(?P<number>\d{1,9}(?:\.\d+)?)")
NOT_SAVED = Words("Your progress is not saved: ", "你的进度不会被保存：")


class NewerFormatError(K8sEduError, RuntimeError):
    """A file from a newer release. This is not a `ValueError`, which readers treat as damage."""


def check_format(
    name: object, stored: object, supported: int | str, error: type[Exception] = NewerFormatError
) -> None:
    """Raise `error` if the file called `name` has a newer format than the supported one. A format
    is a number, or a text that ends with one. Any other mismatch is left to the file's reader.

    >>> check_format("ada.json", "k8sedu homework result 1", "k8sedu homework result 2")
    """
    stored_match = NUMBERED.fullmatch(str(stored))
    supported_match = NUMBERED.fullmatch(str(supported))
    if (
        not stored_match
        or not supported_match
        or stored_match["kind"] not in (None, supported_match["kind"])
    ):
        return
    if float(stored_match["number"]) > float(supported_match["number"]):
        sentence = Words(
            "{} is from a newer k8sedu (format {}, expected {}), so it is left unchanged; upgrade"
            " k8sedu to use it",
            "{} 来自较新版本的 k8sedu（格式为 {}，当前支持 {}），因此未作改动；请升级 k8sedu",
        )
        raise error(sentence.in_().format(name, stored_match["number"], supported_match["number"]))


@cache
def report_unsaved(reason: str) -> None:
    """Say once why a lesson, a lab or a task continues without saving."""
    sys.stderr.write(f"{NOT_SAVED.in_()}{reason}\n")
