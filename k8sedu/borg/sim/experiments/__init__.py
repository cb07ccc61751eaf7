"""The experiments of the Borg paper, repeated on a synthetic cell.

1. `packing`: cell compaction: pack a workload from scratch onto fewer and fewer machines
2. `variants`: the machines needed with different scorers, segregation, smaller cells and rounded
   requests
3. `switches`: the machine checks that the ideas of section 3.4 save

The results are values from `k8sedu.borg.findings`.

    from k8sedu.borg.sim import experiments
    print(experiments.compaction_table(experiments.compaction(seed=7)))
"""

from k8sedu.borg.findings import (
    Compaction,
    SwitchCount,
    format_compaction_table,
    format_results_as_json,
    format_switches_table,
)
from k8sedu.borg.sim.experiments.packing import CompactionError, Policy, compact, pack
from k8sedu.borg.sim.experiments.switches import FULL, switches
from k8sedu.borg.sim.experiments.variants import TRIALS, bucketing, cells, compaction, segregation

__all__ = [
    "FULL",
    "TRIALS",
    "Compaction",
    "CompactionError",
    "Policy",
    "SwitchCount",
    "format_results_as_json",
    "bucketing",
    "cells",
    "compact",
    "compaction",
    "format_compaction_table",
    "pack",
    "segregation",
    "switches",
    "format_switches_table",
]
