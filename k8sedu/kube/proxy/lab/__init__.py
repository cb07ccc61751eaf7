"""The lab for Services.

- `opening`: `lab`, which opens it on a default run
- `run_lab`: the lab on any run
- `controls`: its menus, sliders and settings
"""

from k8sedu.kube.proxy.lab.opening import lab

__all__ = ["lab"]
