"""A run of a simulation as a value: a `Trace` is an immutable sequence of `Step`s.

Simulations write traces and views read them, so this package imports neither. Read in this
order:

1. `frozen`: immutable mappings, from which steps are built
2. `step`, `run`: look up a time, search, compare, save; `script`: what each line did
3. `difference`: the changes from one frame to the next, as data
4. `sharing`: parts that frames, and pictures of frames, have in common; `declarations`: their types
5. `lines`: the file format of a trace, and its errors
6. `summary`, `data_frame`: a trace in a notebook; `misspellings`, `step_kinds`: help after a typo
7. `linearizability`: whether the answers that clients got are those of a single store
8. `verbs`, `moments`: how `play`, `plot` and the other verbs find a view, and read a time;
   `scalars`: NumPy's values and timedeltas as plain ones; `violations`: the warning at an early end

    trace = Trace.load("election.trace")
    trace.where("become_leader")[0].frame.nodes.n3.term
"""

from k8sedu.trace.difference import DifferenceError, difference, patch
from k8sedu.trace.frozen import Frozen, freeze
from k8sedu.trace.lines import TraceFormatError, TraceValueError
from k8sedu.trace.run import Trace, TraceStepError
from k8sedu.trace.script import LineRecord
from k8sedu.trace.step import NoFramesError, Step

__all__ = [
    "DifferenceError",
    "Frozen",
    "LineRecord",
    "NoFramesError",
    "Step",
    "Trace",
    "TraceFormatError",
    "TraceStepError",
    "TraceValueError",
    "difference",
    "freeze",
    "patch",
]
