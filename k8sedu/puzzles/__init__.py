"""Puzzles: a goal that is measured on a run, and trials that test a student's design.

    puzzle = puzzles.Puzzle(
        "Get through the rush",
        start=run,
        goal=puzzles.lost_customers().at_most(0),
        trials=[puzzles.Trial("the rush", "customers to web: 30/s, each takes 100ms", "20s")],
        design=["scale"],
    )
    puzzle.judge("scale deployment/web --replicas=5")

Read in this order:

1. `measures`: a number that is read from a run, as a goal or as a cost
2. `designs`: the student's answer, which is a script with its manifests
3. `trials`: a run that tests a design, and its result
4. `verdicts`: what the results say, in words
5. `puzzle`: the value that lessons, decks and homework share

The ready-made measures are in the file `measures.py` of their systems.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.borg.measures import finished_tasks as finished_tasks
    from k8sedu.borg.measures import killed_tasks as killed_tasks
    from k8sedu.borg.measures import stopped_tasks as stopped_tasks
    from k8sedu.kube.customers.measures import latency as latency
    from k8sedu.kube.customers.measures import lost_customers as lost_customers
    from k8sedu.kube.measures import old_pods as old_pods
    from k8sedu.kube.measures import pod_minutes as pod_minutes
    from k8sedu.kube.measures import pods as pods
    from k8sedu.kube.measures import restarts as restarts
    from k8sedu.kube.scheduler.measures import apps_online as apps_online
    from k8sedu.kube.scheduler.measures import stopped_pods as stopped_pods
    from k8sedu.puzzles.designs import Design as Design
    from k8sedu.puzzles.measures import Cost as Cost
    from k8sedu.puzzles.measures import Goal as Goal
    from k8sedu.puzzles.measures import Measure as Measure
    from k8sedu.puzzles.measures import Period as Period
    from k8sedu.puzzles.measures import PuzzleError as PuzzleError
    from k8sedu.puzzles.measures import Reading as Reading
    from k8sedu.puzzles.puzzle import Puzzle as Puzzle
    from k8sedu.puzzles.trials import Trial as Trial
    from k8sedu.puzzles.trials import TrialResult as TrialResult
    from k8sedu.puzzles.verdicts import PuzzleVerdict as PuzzleVerdict

attach(__name__)
