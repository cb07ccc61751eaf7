"""The lab for Services.

- `opening`: `lab`, which opens it on a default run
- `run_lab`: the lab on any run
- `controls`: its menus, sliders and settings
- `older`: the lab without time of earlier releases, whose class is `Laboratory`
"""

from k8sedu.kube.proxy.lab.older.laboratory import Laboratory
from k8sedu.kube.proxy.lab.opening import lab

__all__ = ["Laboratory", "lab"]
