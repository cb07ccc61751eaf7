"""What the components of a cell let an observer see. Observing changes nothing in a run."""

from k8sedu.borg.machine.borglet import Report


class Observer:
    """Ignores everything. `message_log` has the subclass that takes notes."""

    def see_proposal(self, line: str, *, is_lost: bool) -> None:
        """A change is sent to the master. It is lost if there is no working master."""

    def see_order(self, kind: str, task: str, machine: str) -> None:
        """The master sends a Borglet the order to "start" or "stop" a task."""

    def see_delivery(self, *, is_lost: bool) -> None:
        """The oldest order in transit reaches its machine. All orders take equally long."""

    def see_poll(self, machine: str, report: Report | None) -> None:
        """A Borglet is polled, and answers at once or not at all."""


NO_OBSERVER = Observer()
