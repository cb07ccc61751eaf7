"""The scheduler's lab: a running cluster, and a new Pod that you can edit before you create it.

- `opening`: the function `lab`; `example`: its default cluster
- `run_lab`: what each action does; `controls`, `settings`: the sliders and lists
- `preview`: what the scheduler would do with the new Pod
- `live_film`: the film, which continues after each action; `views.live` draws it
- `program`: the run as Python code
"""

from k8sedu.kube.scheduler.lab.opening import lab

__all__ = ["lab"]
