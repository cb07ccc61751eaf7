"""The picture of the reader's own result, beside the verdict of a task on a variable."""

from collections.abc import Callable
from typing import Any

from k8sedu.course.steps.outputs import capture_outputs, displayable, fill_outputs, reserve_outputs


class ResultPicture:
    """The outputs above a task's card. They are empty until an attempt has been checked."""

    def __init__(self) -> None:
        """Begin without a picture, and without a place for it."""
        self.draw: Callable[[Any], object] | None = None
        """The lesson's function from what the check has judged to its picture."""
        self._outputs: list[dict[str, Any]] = []
        self._display_handles: list[Any] = []

    @property
    def is_drawn(self) -> bool:
        """Return whether there is a picture to see."""
        return bool(self._outputs)

    def show(self) -> None:
        """Reserve the picture's place in the current cell, and put the latest picture there."""
        if self.draw is not None:
            self._display_handles = reserve_outputs(1)
            self.send()

    def send(self) -> None:
        """Put the latest picture into its place."""
        fill_outputs(self._display_handles, self._outputs)

    def redraw(self, value: object) -> None:
        """Replace the picture with that of a new value."""
        if self.draw is None or not self._display_handles:
            return
        try:
            self._outputs = capture_outputs(displayable(self.draw(value)))
        except Exception:  # a reader's value can be anything, and the card says what is wrong
            self._outputs = []
        self.send()

    def clear(self) -> None:
        """Remove the picture, which would now show an earlier attempt."""
        self._outputs = []
        self.send()

    def find_problem(self, solution: object) -> str:
        """Return why a right value cannot be drawn. Readers never see this error, so its author
        has to.
        """
        try:
            if self.draw is not None:
                displayable(self.draw(solution))
        except Exception as error:  # a lesson's code can raise anything
            return f"{type(error).__name__}: {error}"
        return ""
