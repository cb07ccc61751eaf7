"""Work that runs out of memory ends in one sentence, and leaves the process usable."""

import os
import subprocess
import sys
import weakref
from collections import UserList

import pytest

from k8sedu.host import memory_guard
from k8sedu.host.memory_guard import check_memory, limit_memory
from k8sedu.limits import MIB, LimitError

UNDER_A_CAP = """
import resource
from k8sedu import borg, limits, scheduler
from k8sedu.host.memory_caps import spare_bytes
from k8sedu.workload import Job, Machine, Resources, Workload

job = Job("web", "ann", Resources(1, 1), tasks=150_000)
workload = Workload.of([Machine("m1", Resources(1_000, 1_000))], [job])
digests = {model: model.simulate(duration="1s").digest() for model in (borg, scheduler)}
with open("/proc/self/statm") as sizes:
    cap_bytes = int(sizes.read().split()[0]) * resource.getpagesize() + (40 << 20)
resource.setrlimit(resource.RLIMIT_AS, (cap_bytes, cap_bytes))
for model, digest in digests.items():
    try:
        model.simulate(workload, frames=False)
    except limits.LimitError as error:
        print("memory" in str(error), spare_bytes() > 20 << 20)
        print(model.simulate(duration="1s").digest() == digest)
"""


@pytest.mark.parametrize("error_class", [MemoryError, SystemError, ImportError])
def test_a_kept_error_keeps_none_of_the_work(
    error_class: type[Exception], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Even cycles are freed, and the innermost block words the error."""
    monkeypatch.setattr(memory_guard, "spare_bytes", lambda: 0)
    references = []

    def simulate() -> None:
        world = UserList[object]()
        world.append(world)
        references.append(weakref.ref(world))
        with limit_memory("inner {}".format):
            raise error_class

    with pytest.raises(LimitError) as raised, limit_memory("outer {}".format):
        simulate()
    assert references[0]() is None
    assert str(raised.value) == "inner needs more memory than the process may use"


@pytest.mark.parametrize(
    ("error_class", "spare_mib"), [(SystemError, 500), (ModuleNotFoundError, 0), (KeyError, 0)]
)
def test_other_errors_pass(
    error_class: type[Exception], spare_mib: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A bug is not blamed on the memory."""
    monkeypatch.setattr(memory_guard, "spare_bytes", lambda: spare_mib * MIB)
    with pytest.raises(error_class), limit_memory(str):
        raise error_class


@pytest.mark.parametrize("sizes_mib", [[995] * 4, [900, 990, 500, 600, 700]])
def test_work_that_fits_continues_near_a_cap(
    sizes_mib: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Under a cap of 1,000 MiB, it reuses freed memory, or collecting garbage makes room."""
    measured_bytes: list[int] = []

    def measure() -> int:
        measured_bytes.append(sizes_mib[len(measured_bytes)] * MIB)
        return measured_bytes[-1]

    monkeypatch.setattr(memory_guard, "MEASURE_EVERY_S", 0)
    monkeypatch.setattr(memory_guard, "resident_bytes", measure)
    monkeypatch.setattr(memory_guard, "spare_bytes", lambda: 1_000 * MIB - measured_bytes[-1])
    with limit_memory(str):
        for _ in range(4):
            check_memory()
    assert len(measured_bytes) == len(sizes_mib)


@pytest.mark.skipif(sys.platform != "linux", reason="other systems do not enforce this cap")
def test_a_large_setup_under_a_real_cap() -> None:
    """The memory is returned while the error is still held, and a small run is as before."""
    environment = os.environ | {"OPENBLAS_NUM_THREADS": "1"}  # each thread reserves addresses
    command = [sys.executable, "-c", UNDER_A_CAP]
    printed = subprocess.check_output(command, env=environment, encoding="utf-8")
    assert printed.split() == ["True"] * 6
