"""A script's clock, which adds up the durations of commands to compute when the script resumes."""

MAX_PAUSE_DOUBLINGS = 20
BUSY_MS = 1_000
"""If a script runs too long without a pause, the simulation pauses it for a second. Each further
pause is twice as long as the last one, with at most `MAX_PAUSE_DOUBLINGS` doublings. So an endless
loop cannot block the simulation.
"""
MAX_SCRIPT_STEPS = 10_000
"""A script that executes more steps than this without a pause counts as always busy."""
MAX_INNER_STEPS = 6 * MAX_SCRIPT_STEPS
"""After this number of steps without a pause, even the scripts inside a command are stopped."""
MAX_AT_ONCE_STEPS = 10 * MAX_SCRIPT_STEPS
"""After this number of steps, a script that has to finish at once counts as endless."""
STEP_CHARACTERS = 200
"""In a loop, this much text counts as one step, so that a loop with large outputs pauses sooner."""


class ScriptClock:
    """The time of one script.

    >>> clock = ScriptClock(0)
    >>> clock.begin(5_000)
    >>> clock.spend(0), clock.spend(2_000), clock.next_ms
    (True, False, 7000)
    """

    def __init__(self, now_ms: int, outer: ScriptClock | None = None) -> None:
        self.outermost: ScriptClock = outer.outermost if outer else self
        """For a script inside a command, as in `$(…)`: the clock of the script that pauses."""
        self.steps = 0
        """The number of steps since the last pause, including those of inner scripts."""
        self.earlier_steps = 0
        """The number of steps before the last pause."""
        self.characters = 0
        """The length of the words and outputs of the commands in this round of a loop."""
        self.now_ms = now_ms
        self.next_ms: int | None = now_ms
        """The time when the script continues, or None if it does not continue by itself."""
        self.busy_rounds = 0
        """The number of times that the script has run too long without a pause."""
        self.inner_ms = 0
        """The duration of commands inside a command, as in `$(…)`."""
        self.background_ms: int | None = 0
        """The time when the last background command ends, or None if one never ends."""

    def begin(self, now_ms: int) -> None:
        """Continue the script at `now_ms`."""
        self.earlier_steps += self.steps
        self.now_ms = now_ms
        self.next_ms = None
        self.steps = 0

    def count_round(self) -> None:
        """Count the text of a loop's round as steps, before the next round begins."""
        self.outermost.steps += self.outermost.characters // STEP_CHARACTERS
        self.outermost.characters = 0

    def count_step(self) -> bool:
        """Count a step. Return whether the script may execute it before it pauses."""
        self.outermost.steps += 1
        return self.outermost.steps <= (
            MAX_SCRIPT_STEPS if self.outermost is self else MAX_INNER_STEPS
        )

    def spend(self, takes_ms: int | None) -> bool:
        """Add the duration of a command, or None if it never ends. Return whether the next command
        follows at once.
        """
        inner_ms = self.inner_ms
        self.inner_ms = 0
        if takes_ms is None:
            return False
        if takes_ms + inner_ms:
            self.next_ms = self.now_ms + takes_ms + inner_ms
        return self.next_ms is None

    def spend_in_background(self, takes_ms: int | None) -> None:
        """Add the duration of a background command, for which the script does not wait."""
        if takes_ms is None or self.background_ms is None:
            self.background_ms = None
        else:
            self.background_ms = max(self.background_ms, self.now_ms + takes_ms)

    def pause_busy_script(self) -> None:
        """Pause a script that has run too long without a pause."""
        self.next_ms = self.now_ms + (BUSY_MS << min(self.busy_rounds, MAX_PAUSE_DOUBLINGS))
        self.busy_rounds += 1
