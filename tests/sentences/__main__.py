"""Collect a subject's sentences with the states in which they appear, and write a report."""

import argparse
import pickle

from sentences.collecting import Collection, collect
from sentences.report import FOLDER, audit, summarize, write_report
from sentences.subject import NAMES


def main() -> None:
    """Write build/sentences/SUBJECT.txt."""
    parser = argparse.ArgumentParser("python -m sentences", description=__doc__)
    parser.add_argument("subject", choices=NAMES)
    parser.add_argument("--experiments", type=int, help="how many; by default, as at night")
    parser.add_argument("--seed", type=int, default=0, help="other experiments than at night")
    parser.add_argument("--stored", action="store_true", help="use the last collection again")
    parser.add_argument("--file", default="", help="only files that match this regular expression")
    parser.add_argument("--states", type=int, default=3, help="states to show for each sentence")
    options = parser.parse_args()
    FOLDER.mkdir(parents=True, exist_ok=True)
    stored = FOLDER / f"{options.subject}.pickle"
    if options.stored:
        collection = Collection(**pickle.loads(stored.read_bytes()))
    else:
        collection = collect(options.subject, options.experiments, options.seed)
        stored.write_bytes(pickle.dumps(vars(collection)))
    result = audit(options.subject, collection)
    report = stored.with_suffix(".txt")
    report.write_text(write_report(result, states=options.states, file=options.file), "utf-8")
    print(f"{summarize(result)}\nRead {report}.")


if __name__ == "__main__":
    main()
