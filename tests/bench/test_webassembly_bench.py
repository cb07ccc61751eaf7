"""Measure the processor time of a job in WebAssembly."""

from collections.abc import Callable

import pytest
from timing.goals import Expect

from k8sedu.homework.sandbox import Cell, Job, Limits
from k8sedu.homework.sandbox.inside.limits import spent_ms
from k8sedu.homework.sandbox.talks import run_in
from k8sedu.homework.sandbox.webassembly import WebAssembly, deno, runtime

pytestmark = [pytest.mark.bench, pytest.mark.timeout(600)]

IN_SMALL = None
"""`tests/homework/sandbox/test_webassembly.py` runs such jobs, so there is no small version."""
JOB = Job((Cell("q1", "from random import Random\nfrom k8sedu import language"),))


def children_ms(action: Callable[[], object]) -> int:
    """Return the processor time of the processes that an action starts."""
    before_ms = spent_ms()
    action()
    return spent_ms() - before_ms


@pytest.mark.needs("webassembly")
def test_a_job_costs_a_fraction_of_a_start_without_the_snapshot(expect: Expect) -> None:
    """The job imports what the Raft homework imports. The baseline starts Python from its files."""
    sandbox, built = WebAssembly(), runtime.runtime()
    assert run_in(sandbox, JOB, Limits()).ended == "finished"

    def measure() -> tuple[float]:
        mine_ms = children_ms(lambda: run_in(sandbox, JOB, Limits()))
        return (mine_ms / children_ms(lambda: deno.output_of(built, "snapshot")),)

    expect(measure, {"a job in WebAssembly / start of Pyodide with the worker": 0.27})
