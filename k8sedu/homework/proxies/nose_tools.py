"""The assertions of `nose.tools`, which many nbgrader courses import. The package nose does not run
on current Python. Its assertions were those of `unittest`, with other names.

>>> modules()["nose.tools"].assert_almost_equal(0.1 + 0.2, 0.3)
"""

import re
from functools import cache
from types import ModuleType

NAMES = ("nose", "nose.tools")
OLDER = {
    "assert_equals": "assert_equal",
    "assert_not_equals": "assert_not_equal",
    "assert_almost_equals": "assert_almost_equal",
    "assert_not_almost_equals": "assert_not_almost_equal",
    "assert_raises_regexp": "assert_raises_regex",
    "assert_regexp_matches": "assert_regex",
    "assert_items_equal": "assert_count_equal",
    "eq_": "assert_equal",
    "ok_": "assert_true",
}


@cache
def modules() -> dict[str, ModuleType]:
    """Return the modules `nose` and `nose.tools`, by name."""
    from unittest import TestCase

    case = TestCase()
    package = ModuleType("nose")
    tools = ModuleType("nose.tools")
    names = {
        re.sub("([A-Z])", r"_\1", name).lower(): getattr(case, name)
        for name in dir(case)
        if re.fullmatch("assert[A-Z][A-Za-z]+", name)
    }
    vars(tools).update(names, **{old: names[new] for old, new in OLDER.items()})
    vars(package).update(tools=tools, __path__=[])
    return dict(zip(NAMES, (package, tools), strict=True))
