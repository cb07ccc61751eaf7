"""Mesos: two-level scheduling. The master offers resources, and frameworks choose.

Read in this order:

1. `drf`: dominant resource fairness, task by task, in exact fractions
2. `fairness`: the alternatives: asset fairness and a market (CEEI)
3. `master`: agents, offers, refusals, filters, and rescinded offers
4. `delay`: delay scheduling: short waits improve data locality
5. `sharing`: the same work on a partitioned cluster and on a shared one
6. `sim`: the whole system in simulated time, with failures
7. `views`, `lab`: pictures of offers and shares, and an interactive ledger

    from k8sedu import mesos
    trace = mesos.simulate("at 9s crash m2", seed=5)
    trace.play()
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.mesos import delay as delay
    from k8sedu.mesos import drf as drf
    from k8sedu.mesos import fairness as fairness
    from k8sedu.mesos import sharing as sharing
    from k8sedu.mesos import views as views
    from k8sedu.mesos.lab import lab as lab
    from k8sedu.mesos.master import Master as Master
    from k8sedu.mesos.master import Offer as Offer
    from k8sedu.mesos.sim import simulate as simulate

attach(__name__)
