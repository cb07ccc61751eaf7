"""The line `customers to`: its syntax, its limits, and the arrivals that it asks for."""

import math
from itertools import pairwise
from random import Random
from statistics import mean, pstdev

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu import kube, service
from k8sedu.errors import K8sEduError
from k8sedu.kube.customers.curves import LoadError, read_load
from k8sedu.kube.customers.demand import Demand, draw_arrival_us, read_demand
from k8sedu.limits import LimitError

CURVES = (
    "200/s",
    "0/s rising to 400/s in 10s, then 50/s",
    "300/s for 5s, then 0/s for 5s, then 100/s falling to 0/s in 8s",
    "between 0/s and 400/s every 7s",
)
SIMULATORS = pytest.mark.parametrize("simulate", [service.simulate, kube.simulate])


def list_arrivals_us(text, *, until_us):
    """Return the arrivals of a curve."""
    load = read_load(text)
    rng = Random(text)
    times_us = []
    time_us = draw_arrival_us(load, 0, rng)
    while time_us is not None and time_us < until_us:
        times_us.append(time_us)
        time_us = draw_arrival_us(load, time_us, rng)
    return times_us


@given(
    st.permutations(["each takes 100ms", "timeout 2s", "3 retries", "over 6 connections", "9/s"])
)
def test_clauses_come_in_any_order(clauses):
    """The order of the clauses does not matter."""
    load = read_load("9/s, each takes 100ms")
    assert read_demand(", ".join(clauses)) == Demand(load, 2_000, retries=3, connections=6)


@pytest.mark.parametrize(
    "text",
    [
        "9/s over 1 connection, timeout 1.5s, 1 retry",
        "9/s, timeout 1500ms, 1 retry over 1 connection",
        "９/s，Timeout 1.5 s，1 Retry，over 1 connections,",
    ],
)
def test_a_line_is_read_as_people_type_it(text):
    """Singulars, capitals and full-width characters are accepted, as is a missing comma."""
    assert read_demand(text) == Demand(read_load("9/s"), 1_500, retries=1, connections=1)


def test_work_is_exact():
    """Fractions of a millisecond are not rounded away."""
    texts = ("1.5ms", "0.25 ms", "0.0015s", "2 sec")
    work_us = [read_demand(f"9/s, each takes {text}").load.request_us for text in texts]
    assert work_us == [1_500, 250, 1_500, 2_000_000]


@pytest.mark.parametrize(
    "clause",
    ["retries 3", "timeout 2000", "timeout 0s", "timeout 3s", "each takes 0.0ms", "-1 retries"],
)
def test_an_error_names_the_clause(clause):
    """A wrong clause is quoted. So is one that contradicts an earlier clause."""
    with pytest.raises(LoadError, match=f'^"{clause}" does not fit here, expected'):
        read_demand(f"9/s, timeout 2s, {clause}")


@pytest.mark.parametrize("curve", CURVES)
def test_arrivals_follow_the_curve(curve):
    """Every second has as many arrivals as the curve asks for, within five standard deviations."""
    load = read_load(curve)
    seconds = [time_us // 1_000_000 for time_us in list_arrivals_us(curve, until_us=20_000_000)]
    for second in range(20):
        expected = mean(load.per_s(1_000 * second + ms) for ms in range(1_000)) / 1_000
        assert abs(seconds.count(second) - expected) <= 5 * math.sqrt(expected)
    assert len(seconds) == pytest.approx(load.count_requests(20_000), rel=0.08)


def test_arrivals_are_poisson():
    """The gaps are exponential, so their standard deviation equals their mean."""
    times_us = list_arrivals_us("500/s", until_us=20_000_000)
    gaps_us = [later - earlier for earlier, later in pairwise(times_us)]
    assert (mean(gaps_us), pstdev(gaps_us)) == pytest.approx((2_000, 2_000), rel=0.05)


@pytest.mark.parametrize("curve", ["0/s", "between 0/s and 0/s every 1ms", "0/s for 24h"])
def test_a_rate_of_zero_ends_at_once(curve):
    """No loop searches for a customer who never comes."""
    assert draw_arrival_us(read_load(curve), 0, Random(0)) is None


@SIMULATORS
@pytest.mark.parametrize("demand", ["1000000/s", "5000/s", "1000/s, 3 retries"])
def test_too_many_customers_are_refused_in_advance(simulate, demand):
    """The error names the averaged form."""
    with pytest.raises(LimitError, match="'requests to'"):
        simulate(f"at 1s customers to web: {demand}", duration="10min")


@SIMULATORS
def test_a_later_line_ends_the_count_of_an_earlier_one(simulate):
    """A short rush is no reason to refuse a long run, but a fork without its end is refused."""
    script = "at 1s customers to web: 20000/s, 20 retries; at 1001ms customers to web: 0/s"
    run = simulate(script, duration="10s", frames=False, requests_per_s=0)
    with pytest.raises(LimitError, match="could send about 3,360,"):
        run.fork("at 2s customers to web: 20000/s, 20 retries")


@SIMULATORS
@pytest.mark.parametrize("line", ["customers 5/s", "customers to web 5/s", "customers to web:"])
def test_an_incomplete_line_gets_an_example(simulate, line):
    """The error shows a whole line."""
    with pytest.raises(K8sEduError, match="expected a line such as 'customers to web: 18/s"):
        simulate(f"at 1s {line}")
