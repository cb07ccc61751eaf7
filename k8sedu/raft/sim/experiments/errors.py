"""The errors of experiments."""

from k8sedu.errors import K8sEduError
from k8sedu.limits import TRIALS


class ExperimentError(K8sEduError, ValueError):
    """The arguments of an experiment are not valid."""


def expect_trials(trials: int) -> None:
    """Check the number of trials.

    Raises:
        ExperimentError: fewer than one trial.
    """
    TRIALS.check("the number of trials", trials)
    if trials < 1:
        raise ExperimentError(f"the number of trials is {trials}, expected at least 1.")
