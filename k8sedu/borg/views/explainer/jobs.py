"""Why the tasks of a job are where they are."""

from collections.abc import Sequence
from itertools import zip_longest

from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.explainer.tasks import TaskStory, describe_duplicates
from k8sedu.stage.explanation import Answer
from k8sedu.workload.views.past import count_states, write_state

LEADING_CAUSES = 3
"""How many causes of the main task come before those of the others."""
MAX_OTHER_FATES = 4


def explain_job(past: BorgPast, name: str, tasks: Sequence[str]) -> Answer:
    """Count a job's tasks. Explain the one that most needs it, and each other fate once."""
    stories = sorted((TaskStory(past, task) for task in tasks), key=TaskStory.rank)[::-1]
    main, *others = stories
    answer = main.explain()
    if not others:
        return answer
    fates = {main.classify(): main}
    for story in others:
        fates.setdefault(story.classify(), story)
    own_causes = [story.list_own_causes() for story in list(fates.values())[1:][:MAX_OTHER_FATES]]
    further_causes = [entry for turn in zip_longest(*own_causes) for entry in turn if entry]
    faults = {step.index: step for story in stories for step in story.list_faults()}
    main_causes = list(answer.causes)
    causes = [
        *main_causes[:LEADING_CAUSES],
        *past.cite(*faults.values()),
        *further_causes[: len(own_causes)],
        *main_causes[LEADING_CAUSES:],
        *further_causes[len(own_causes) :],
    ]
    placements = filter(None, (story.find_placement() for story in others[:2]))
    states = count_states(story.describe_state() for story in stories)
    duplicates = [machine for story in stories for machine in story.list_duplicates()]
    return answer._replace(
        state=write_state(name, *states, *describe_duplicates(duplicates)),
        causes=causes,
        history=[*answer.history, *(past.explain_decision(step)[0] for step in placements)],
    )
