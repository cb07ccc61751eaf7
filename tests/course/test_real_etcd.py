"""The model agrees with the recordings of a real etcd, and the charts show both."""

from bisect import bisect_right
from math import sqrt
from statistics import mean, stdev

import numpy as np
import pytest
from matplotlib import pyplot as plt

from k8sedu import etcd
from k8sedu.course import real_etcd


def test_failovers_take_as_long_as_real_ones():
    """Neither the means nor the distributions (Kolmogorov-Smirnov) differ at the 5 % level."""
    real = sorted(etcd.specimens.failovers_ms())
    runs = (
        etcd.simulate("at 3s crash leader", seed=seed, duration="7s", frames=False)
        for seed in range(100)
    )
    model = sorted(run.where("become_leader")[-1].time_ms - 3_000 for run in runs)
    assert model[0] > 0
    assert abs(mean(model) - mean(real)) < 2 * stdev(real) / sqrt(len(real))
    distance = max(
        abs(bisect_right(model, each) / len(model) - bisect_right(real, each) / len(real))
        for each in (*model, *real)
    )
    assert distance < 1.36 * sqrt(1 / len(model) + 1 / len(real))
    ax = real_etcd.plot_failovers(model)
    assert [list(line.get_xdata()[1:]) for line in ax.lines] == [model, real]
    plt.close(ax.figure)


def test_a_lease_outlives_its_leader_as_a_real_one_does():
    """The countdowns agree, and the deletions are within etcd's check interval of 500 ms."""
    real = etcd.specimens.lease_failover()
    script = "at 0 timeout n1; at 1s grant 7 5; put /lock c1 lease 7; at 4s crash leader"
    run = etcd.simulate(script, duration="13s")
    after_ms = run.where("lease_revoke")[0].time_ms - run.where("become_leader")[-1].time_ms
    assert after_ms == pytest.approx(real["deleted_ms"] - real["elected_ms"], abs=500)
    ax = real_etcd.plot_lease(run)
    model, answers, _ = ax.lines
    for time_s, ttl_s in answers.get_xydata():
        if ttl_s <= real["ttl_s"]:  # the reset itself depends on a random election timeout
            assert np.interp(time_s, *model.get_data()) == pytest.approx(ttl_s, abs=0.3)
    plt.close(ax.figure)
