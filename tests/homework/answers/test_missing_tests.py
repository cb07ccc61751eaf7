"""A test that a notebook lacks sees the answer to its own question, and no other."""

import json
from itertools import combinations

import pytest

from k8sedu.homework.answers.submission import prepare
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from tests.homework.conftest import hand_in

TESTS = [f"q{number}-{name}-tests" for number in (1, 2, 3) for name in "ab"]
EXPECTED = {test: int(test[1]) for test in TESTS}


def write_assignment(tests):
    """Each question sets `result` to its own number."""
    text = "# Sums\n"
    for number in (1, 2, 3):
        text += f"\n## {number}. Sum {number}\n\n```python q{number}\nresult = {number}\n```\n"
        for test in (test for test in tests if EXPECTED[test] == number):
            text += f"\n```python {test} 1 point\nassert result == {number}, {test!r}\n```\n"
    return assemble(nb.parse(nb.to_text(drafts.notebook(text)).encode(), name="sums.ipynb"))


def answer(tests=TESTS, numbers=(1, 2, 3)):
    answers = {f"q{number}": f"result = {number}" for number in numbers}
    return json.loads(hand_in(write_assignment(tests), answers, student="s1", seed=0).content)


def find_cell(data, text):
    return next(at for at, cell in enumerate(data["cells"]) if text in "".join(cell["source"]))


def add_cell(data, below, source):
    cell = {"cell_type": "code", "metadata": {}, "source": source}
    data["cells"].insert(find_cell(data, below) + 1, cell)


def list_results(data, **options):
    """Return the value of `result` that each test sees."""
    prepared = prepare(write_assignment(TESTS), nb.parse(json.dumps(data).encode()), **options)
    results = {}
    for (test, _), index in prepared.after.items():
        lines = "\n".join(prepared.cells[: index + 1]).splitlines()
        values = [int(line.split()[-1]) for line in lines if line.startswith("result = ")]
        results[test] = values[-1] if values else None
    return results


@pytest.mark.parametrize("has_metadata", [True, False])
@pytest.mark.parametrize("is_lenient", [True, False])
def test_deleting_tests_changes_nothing(has_metadata, is_lenient):
    """This holds for any two tests and for all, despite experiments below the next heading."""
    for deleted in [*combinations(TESTS, 2), TESTS]:
        data = answer()
        add_cell(data, "Sum 2", "result = 99")
        for test in deleted:
            del data["cells"][find_cell(data, test)]
        if not has_metadata:
            data["cells"] = [cell | {"metadata": {}, "id": ""} for cell in data["cells"]]
        assert list_results(data, is_lenient=is_lenient) == EXPECTED, deleted


@pytest.mark.parametrize("released", [TESTS[::2], TESTS[1::2]])
def test_an_added_test_sees_what_the_released_one_sees(released):
    """A correction above the released test counts, and an experiment below it does not."""
    data = answer(released)
    add_cell(data, "result = 1", "result = 7")
    add_cell(data, released[0], "result = 99")
    assert list_results(data) == EXPECTED | dict.fromkeys(TESTS[:2], 7)


def test_only_a_cell_of_ones_own_replaces_an_untouched_answer():
    """The answer to the next question earns nothing here."""
    data = answer(numbers=(2, 3))
    for test in TESTS[:2]:
        del data["cells"][find_cell(data, test)]
    assert list_results(data)[TESTS[0]] is None
    add_cell(data, "Sum 2", "result = 1")
    assert list_results(data) == EXPECTED
