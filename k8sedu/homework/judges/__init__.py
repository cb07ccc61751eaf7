"""Judges for each system: they run a student's answer in the model and judge it by the trace and by
named invariants.

- `raft`: schedules for a group (which actions can happen, which invariant breaks, whose log
  diverges and recovers), and election timeouts
- `written`: two functions of Raft; random runs use their answers until a run breaks a promise
- `protocols`: any protocol, such as a whole Raft; the judge repeats a search on its transcript
- `etcd`: commands sent to a store, its responses and its final content
- `managers`: placements in a cell, the order in which DRF serves users, Mesos offers, Borg's queue
  and quota; `manager_exams` and `manager_pictures` complete them
- `scaling`: an autoscaler's calculation and its rules under a day's load, and a database's disks
  after it loses Pods and nodes
- `scheduler`: kube-scheduler's reasons and messages, plugins that work on columns, manifests that
  the model schedules
- `services`: packets through rules and nodes, endpoints, repaired Services, probabilities;
  `manifests` reads the manifests that students hand in
- `kubectl`: sessions of the real kubectl, run again in the same broken cluster
- `pods`: probes, causes and resource sizes, tested on nodes that students have not seen
- `controllers`: controllers that a search tries to break
- `workloads`: the arithmetic of a rollout, and clusters in which repairs and strategies are tried

`etcd_questions` and `raft_questions` have the checks of those two assignments.
`write_raft`, `whole_raft` and `controller_questions` have both checks and pictures.
`examiner` compares a function with a model on generated inputs, and `pictures` draws questions and
answers.

A judge is created in a test cell and runs in the trusted process. It never runs a student's code,
because answers such as schedules and timeouts are text and numbers. A function whose behavior
matters is called in the sandbox, in every situation, and the judge gets a table.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.homework.judges import etcd as etcd
    from k8sedu.homework.judges import kubectl as kubectl
    from k8sedu.homework.judges import managers as managers
    from k8sedu.homework.judges import pods as pods
    from k8sedu.homework.judges import protocols as protocols
    from k8sedu.homework.judges import raft as raft
    from k8sedu.homework.judges import scaling as scaling
    from k8sedu.homework.judges import scheduler as scheduler
    from k8sedu.homework.judges import services as services
    from k8sedu.homework.judges import workloads as workloads

attach(__name__)
