"""A test can run a student's SimPy process, and says where a copy may change its verdict."""

import gc

import pytest

from k8sedu.homework.reports.trial import notes_on_solutions
from tests.homework.proxies.assignments import assignment, faults, graded, points

CHAOS = """def chaos(env, cluster):
    while True:
        step = yield cluster.wait_for("become_leader")
        cluster.do(f"crash {step.actor}")"""
LEADERS = """from k8sedu import raft
assert len(raft.simulate(processes=[chaos], duration="1s").where("become_leader")) > 1"""
SHOP = """import simpy
env, log = simpy.Environment(), []
desk = simpy.Resource(env)
first, second = (env.process(visit(env, desk, log)) for _ in range(2))
def close(env):
    yield env.timeout(4)
    second.interrupt("closed")
env.process(close(env))
env.run()
assert (log, first.value) == ([3, "closed"], "done")"""
VISIT = """import simpy
def visit(env, desk, log):
    try:
        with desk.request() as turn:
            yield turn
            yield {}
            log.append(env.now)
            return "done"
    except simpy.Interrupt as stop:
        log.append(stop.cause)"""


@pytest.mark.filterwarnings("error::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize(
    ("answer", "earned"),
    [
        (CHAOS, 1),
        (CHAOS.replace("while True", "for _ in range(1)"), 1),
        (CHAOS.replace('cluster.do(f"crash {step.actor}")', "yield env.timeout(1)"), 0),
        ("def chaos(env, cluster):\n    yield 5", 0),
        ("def chaos(env, cluster):\n    yield cluster.sleep(1)\n    cluster._world", 0),
        ("def chaos(env, cluster):\n    cluster.do('crash n1')", 0),
    ],
)
def test_a_process_acts_in_the_graders_run(answer: str, earned: int) -> None:
    """A process that still waits at the end is closed without an error, however late."""
    result = graded(assignment(CHAOS, LEADERS), answer)
    gc.collect()
    assert (points(result), result.flags) == ([earned], ())


def test_a_process_reads_the_pods_of_the_graders_run() -> None:
    """Each Pod stays in the grader, and the sandbox reads its fields."""
    answer = """def chaos(env, cluster):
    pods = [pod for pod in cluster.pods if pod.labels["app"] == "web" and not pod.in_flight]
    yield cluster.do(f"kill {pods[-1].name}")"""
    test = """from k8sedu import service
assert service.simulate(processes=[chaos], duration="1s").where("kill", actor="web-3")"""
    assert points(graded(assignment(answer, test), answer)) == [1]


@pytest.mark.parametrize(
    ("event", "earned"),
    [
        ("env.timeout(3)", 1),
        ("env.timeout(3) | env.timeout(9)", 1),
        ("env.timeout(1) & env.timeout(3)", 1),
        ("simpy.AllOf(env, [env.timeout(1), simpy.Timeout(env, 3)])", 1),
        ("env.process(event for event in [env.timeout(3)])", 1),
        ("env.timeout(2.5)", 0),
    ],
)
def test_plain_simpy_gives_the_verdict_of_python(event: str, earned: int) -> None:
    """Resources, conditions, interrupts and return values work across the sandbox's wall."""
    result = graded(assignment(VISIT.format("env.timeout(3)"), SHOP), VISIT.format(event))
    assert points(result) == [earned], faults(result)


@pytest.mark.parametrize("array", ["np.asfortranarray(np.ones((2, 2)))", "np.ones((1100, 1000))"])
def test_a_view_that_arrives_as_a_copy_is_named(array: str) -> None:
    """`release` names the test, and `grade` only the students who return such a view."""
    test = f"import numpy as np\na = {array}\nhead(a)[0, 0] = 9\nassert a[0, 0] == 1"
    own = assignment("def head(a):\n    return a[:1].copy()", test)
    (note,) = notes_on_solutions(own, with_faults=True)
    assert note.startswith("Jupyter may give another verdict: q1-tests-0 hands over an array")
    assert graded(own).flags == ()
    (flag,) = graded(own, "def head(a):\n    return a[:1]").flags
    assert flag.startswith("Jupyter may give another verdict: q1-tests-0 gets a view")


def test_an_object_that_cannot_be_copied_is_named() -> None:
    """Its NotImplementedError is not mistaken for that of an untouched answer."""
    test = "from multiprocessing.pool import ThreadPool\nwith ThreadPool(1) as p:\n    assert f(p)"
    result = graded(assignment("def f(pool):\n    return True", test))
    assert "cannot be sent to the sandbox" in faults(result)[0]
    assert "cannot be copied into the sandbox" in result.flags[0]
    own = assignment("def f():\n    return True", "assert f()")
    unsupported = graded(own, "def f():\n    raise NotImplementedError('no such mode')")
    assert "no such mode" in faults(unsupported)[0]
    assert (
        "is not answered yet" in faults(graded(own, "def f():\n    raise NotImplementedError"))[0]
    )
