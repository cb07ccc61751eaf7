"""Try the mutants of some areas in a copy of the project, and print those that survive.

The command fails if the tests of an area kill fewer behavior-changing mutants than its goal.
`equivalent.txt` lists the mutants that do not, each with the reason. If no test of
`tests/fast.txt` kills a mutant, the cheapest test that does is added to that list.
"""

import argparse
import json
import os
import random
import shutil
import subprocess
import sys
from fnmatch import fnmatchcase
from pathlib import Path

import pytest
from timing.tiers import FAST, add_to_list, is_listed

from mutants.areas import AREAS, Area
from mutants.mutations import Mutant, mutants_of
from mutants.trials import Trials

ROOT = Path(__file__).parents[2]
FAST_LIST = Path("tests/fast.txt")
PLAIN_TESTS = ("-m", "not needs and not nightly and not bench")
PYTEST_FLAGS = ("-qq", "--assert=plain", "--timeout=0", "--basetemp=temporary", "--capture=sys")


def main() -> int:
    """Run each area in a process of its own, which imports the copy."""
    options = _options()
    if options.inside:
        return _try_area(options.areas[0], options)
    copy = options.folder.resolve() / "copy"
    _copy_project(copy)
    paths = os.pathsep.join(map(str, (copy, copy / "tests")))
    environment = os.environ | {"PYTHONPATH": paths, "PYTHONHASHSEED": "0"}
    environment.setdefault("HYPOTHESIS_PROFILE", "ci")  # a killer must also kill in `make test`
    flags = [f"--{name}={getattr(options, name)}" for name in ("sample", "seed", "budget")]
    flags += ["--inside", *["--survivors"] * options.survivors]
    failures = 0
    for area in options.areas or AREAS:
        command = [sys.executable, "-m", "mutants", area, *flags]
        failures += subprocess.call(command, cwd=copy, env=environment) != 0
        lines = (copy / FAST_LIST).read_text("utf-8").splitlines()
        add_to_list(ROOT / FAST_LIST, set(lines) - FAST)
    return int(failures > 0)


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("make mutants MUTANTS_FLAGS=", description=__doc__)
    add = parser.add_argument
    add("areas", nargs="*", help=f"any of {', '.join(AREAS)}; all by default")
    add("--survivors", action="store_true", help="skip the mutants that the last run killed")
    add("--sample", type=int, default=0, help="try only so many mutants of each area")
    add("--seed", type=int, default=0, help="the seed of the sample")
    add("--budget", type=float, default=5, help="seconds of tests for one mutant")
    add("--folder", type=Path, default=ROOT / "build/mutants", help="for the copy and the results")
    add("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := sorted(set(options.areas) - set(AREAS)):
        parser.error(f"there is no area {unknown[0]!r}, expected one of {', '.join(AREAS)}")
    if not hasattr(os, "fork"):
        parser.error("mutants run in forked processes, which need Linux, macOS or WSL")
    return options


def _copy_project(copy: Path) -> None:
    """Copy the package and its tests, so that you can go on editing while mutants run."""
    for folder in ("k8sedu", "tests"):
        shutil.rmtree(copy / folder, ignore_errors=True)
        shutil.copytree(ROOT / folder, copy / folder, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(ROOT / "pyproject.toml", copy)


def _try_area(name: str, options: argparse.Namespace) -> int:
    mutants = _mutants_in(AREAS[name])
    listed = equivalents(Path(__file__).with_name("equivalent.txt").read_text("utf-8"))
    files = {mutant.path for mutant in mutants}
    names = {mutant.name for mutant in mutants}
    outdated = [one for one in listed if one.partition("::")[0] in files and one not in names]
    changing = [mutant for mutant in mutants if mutant.name not in listed]
    if 0 < options.sample < len(changing):
        changing = random.Random(options.seed).sample(changing, options.sample)
    record = Path("..", f"{name}.json")
    is_continued = options.survivors and record.exists()
    killed = set(json.loads(record.read_text("utf-8")) if is_continued else ())

    def report(mutant: Mutant, killer: str | None) -> None:
        if killer is None:
            _say(f"survived, line {mutant.lines[0]}: {mutant.name}")
            return
        killed.add(mutant.name)
        if not is_listed(killer, trials.fast):
            _say(f"killed only by the slow {killer}: {mutant.name}")

    waiting = [mutant for mutant in changing if mutant.name not in killed]
    trials = Trials(waiting, report, options.budget)
    arguments = [*PYTEST_FLAGS, *PLAIN_TESTS, *AREAS[name].tests]
    status = pytest.main(arguments, [trials]) if waiting else 0
    record.write_text(json.dumps(sorted(killed)), "utf-8")
    if status:
        return status
    if killers := trials.fast - FAST:
        add_to_list(FAST_LIST, killers)
        cost_s = sum(trials.function_costs_s[killer] for killer in killers)
        _say(f"{FAST_LIST} has {len(killers)} more tests, which take {cost_s:.1f} s")
    for one in outdated:
        _say(f"equivalent.txt lists a mutant that no longer exists: {one}")
    dead = sum(mutant.name in killed for mutant in changing)
    share = dead / len(changing)
    equal = len(names & set(listed))
    _say(f"{name}: {dead} of {len(changing)} killed ({share:.1%}); {equal} more are equivalent")
    return int(share < AREAS[name].goal or bool(outdated))


def _mutants_in(area: Area) -> list[Mutant]:
    patterns = [f"k8sedu/{source}" for source in area.sources]
    paths = {path for one in patterns for path in Path().glob(one.partition("::")[0])}
    return [
        mutant
        for path in sorted(paths)
        for mutant in mutants_of(path.as_posix(), path.read_text("utf-8"))
        if any(fnmatchcase(f"{mutant.path}::{mutant.function}", one) for one in patterns)
    ]


def equivalents(text: str) -> list[str]:
    """Return the mutants in a list of paragraphs, each of which begins with its reason."""
    names = []
    for paragraph in text.strip().split("\n\n"):
        lines = paragraph.splitlines()
        assert paragraph.startswith("# "), f"no reason is given for {paragraph}"
        names += [line for line in lines if not line.startswith("# ")]
    return names


def _say(line: str) -> None:
    os.write(1, f"{line}\n".encode())  # pytest captures sys.stdout


if __name__ == "__main__":
    sys.exit(main())
