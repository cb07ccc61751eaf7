"""Leave out the files that need mutmut if that optional package is not installed."""

from importlib.util import find_spec

collect_ignore = (
    [] if find_spec("mutmut") else ["__main__.py", "mutations.py", "test_mutations.py", "trials.py"]
)
