"""What stops a cell from working. Sentences about the master or the scheduler ask here first."""

from enum import Enum

from k8sedu.borg.frames import CellFrame, frame_of, sides_of
from k8sedu.borg.views.sides import find_majority
from k8sedu.language import Words
from k8sedu.trace import Step


class Outage(Enum):
    """The reasons why no task can be placed, each with its sentence."""

    NO_MASTER = Words("There is no master.", "现在没有主控。")
    NO_QUORUM = Words("The master has no quorum.", "主控达不到法定人数。")
    NO_SCHEDULER = Words("The scheduler is down.", "调度器已停止。")


def find_master_outage(frame: CellFrame) -> Outage | None:
    """Return why no change can be recorded, if so."""
    master = frame.more.ready
    # The step in which a master crashes comes just before the one in which it loses its role.
    if not master or frame.more.replicas[master].role == "down":
        return Outage.NO_MASTER
    # Runs that were saved up to 0.7.0 have no sides.
    if sides_of(frame) and master not in find_majority(frame):
        return Outage.NO_QUORUM
    return None


def find_outage(frame: CellFrame) -> Outage | None:
    """Return why no task can be placed, if so."""
    if outage := find_master_outage(frame):
        return outage
    return None if frame.more.scheduler.works else Outage.NO_SCHEDULER


def find_frame(step: Step) -> CellFrame | None:
    """Return a step's frame. Without one, a caption leaves out what it cannot check."""
    return frame_of(step) if step.frame else None
