"""The common record of all managers' runs, so that one view draws them and one table compares them.

Read `step_writer`: the kinds of steps in a schedule, and the frame after each step.
"""

from k8sedu.workload.sim.step_writer import KINDS, Scribe, parameters_of, reasons_of

__all__ = ["KINDS", "Scribe", "parameters_of", "reasons_of"]
