"""The warning about a run that has stopped early, at a violated invariant."""

from typing import Any

from k8sedu.errors import ViolationWarning, warn_user
from k8sedu.trace.moments import format_exact_time

_ENTRY_POINTS = (
    "k8sedu.trace.",
    "k8sedu.sim.",
    "k8sedu.loading.",
    "k8sedu.kube.sim.run",
    "k8sedu.protocol.sim.scenarios",
)
"""The modules that pass a user's call on. Labs, searches and judges are not among them: they look
for violations, and report them in their own way.
"""


def warn_of_violation(last_step: Any) -> None:
    """Warn the user who asked for a run, if its last step is a violation."""
    if last_step.kind != "violation":
        return
    detail = last_step.detail
    # The steps of a protocol have other fields than those of the models.
    name = detail.get("invariant") or detail["name"]
    reason = detail.get("message", "See run[-1].detail.")
    warn_user(
        f"The run stopped at {format_exact_time(last_step.time_us)}, because it violates {name}. {reason}",
        ViolationWarning,
        through=_ENTRY_POINTS,
    )
