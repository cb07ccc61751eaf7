"""The part of chardet that recognizes Unicode, for Python inside a page.

The bundle installs this file as `chardet`, because the real package would add almost a megabyte to
each page, which has only the files that its own cells write.

Left out: code pages.
"""

import json


def detect(data: bytes, **_options: object) -> dict[str, str]:
    """Return the form of Unicode that the first bytes suggest."""
    return {"encoding": json.detect_encoding(data)}
