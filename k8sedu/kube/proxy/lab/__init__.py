"""The live laboratory for Services.

- `lab_state`: a Service, its Pods, a node and a client
- `chapters`: the film of the reader's actions
- `actions`: what each action does
- `chains`: the walk through the chains that a click on a rule opens
- `laboratory`: the controls and menus; `lab` opens it
"""

from __future__ import annotations

from k8sedu.kube.proxy.lab.laboratory import Laboratory, lab

__all__ = ["Laboratory", "lab"]
