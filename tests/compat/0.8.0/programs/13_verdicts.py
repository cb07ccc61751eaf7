"""`follow --json` keeps the fields and types of the stored results. Wording may change, and fields may be added."""

import json
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main


def fits(old, new):
    if isinstance(old, dict):
        return isinstance(new, dict) and all(key in new and fits(value, new[key]) for key, value in old.items())
    if isinstance(old, list):
        return isinstance(new, list) and all(any(fits(one, other) for other in new) for one in old)
    return type(old) is type(new)


for file in sorted((Path(__file__).parent.parent / "verdicts").glob("*.yaml")):
    done = CliRunner().invoke(main, ["follow", str(file), "--json", "--no-open", "-o", "journey.html"])
    result = json.loads(done.stdout)
    stored = json.loads(file.with_suffix(".json").read_text(encoding="utf-8"))
    verdict = result["verdict"]
    print(file.name, int(done.exit_code), fits(stored, result), verdict["outcome"], verdict["stopped_at"], [line["line"] for line in verdict["evidence"]])
