"""The live laboratory of the scheduler: change a cluster or a Pod, and see the decision change.

- `lab_state`: a cluster and a Pod, and the changes that you can make
- `form_controls`: lists for tolerations, affinity and topology spread
- `chapters`: the scheduler's decision for each state, as one film
- `laboratory`: sliders, lists, a YAML editor and menus on nodes; `lab` opens it
- `run_lab`: a run in simulated time that you continue by hand; `run.lab()` opens it
"""

from __future__ import annotations

from k8sedu.kube.scheduler.lab.laboratory import Laboratory, lab

__all__ = ["Laboratory", "lab"]
