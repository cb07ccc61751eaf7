"""A Kubernetes course as runnable models.

Each system is a package that you can read as a lesson or import as a library:

- `k8sedu.raft`: how a group of machines agrees on one log
- `k8sedu.protocol`: write your own protocol, and search for the run that breaks it
- `k8sedu.etcd`: the store for all Kubernetes objects
- `k8sedu.docker`: one host and its ports, the problem that the course begins with
- `k8sedu.mesos`: a master that offers resources, and frameworks that choose
- `k8sedu.swarm`: many Docker hosts that act as one, with spread, binpack, and services with a
  desired state
- `k8sedu.borg`: a master with five replicas that manages thousands of machines
- `k8sedu.kube`: Kubernetes: objects, the API server that stores them, and the components that watch
  it
- `k8sedu.scheduler`, `k8sedu.service`: short names of `kube.scheduler` and `kube.proxy`
- `k8sedu.workload`: resources, jobs and machines in a format for all cluster managers
- `k8sedu.trace`: a run as a value, which can be stepped, saved, forked and compared
- `k8sedu.sim`: networks that lose messages, faults, seeds

These packages put the models to use:

- `k8sedu.course`: the lessons, as notebooks
- `k8sedu.puzzles`: goals with trials that test a student's design
- `k8sedu.stage`: step-through animations: pictures as data, the player, charts
- `k8sedu.slides`: lecture slides; `k8sedu.web`: pages; `k8sedu.publishing`: the course site
- `k8sedu.homework`: autograded homework; `k8sedu.quiz`: exam sheets

Importing the package does not load any third-party module. Each subpackage loads on first use, so a
small script starts fast.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu import borg as borg
    from k8sedu import course as course
    from k8sedu import docker as docker
    from k8sedu import etcd as etcd
    from k8sedu import homework as homework
    from k8sedu import kube as kube
    from k8sedu import mesos as mesos
    from k8sedu import protocol as protocol
    from k8sedu import puzzles as puzzles
    from k8sedu import quiz as quiz
    from k8sedu import raft as raft
    from k8sedu import sim as sim
    from k8sedu import stage as stage
    from k8sedu import swarm as swarm
    from k8sedu import trace as trace
    from k8sedu import workload as workload
    from k8sedu.errors import K8sEduError as K8sEduError
    from k8sedu.errors import ViolationWarning as ViolationWarning
    from k8sedu.host import progress as progress
    from k8sedu.kube import proxy as _proxy
    from k8sedu.kube import scheduler as scheduler
    from k8sedu.language import Words as Words
    from k8sedu.language import language as language
    from k8sedu.own_releases import set_defaults as set_defaults
    from k8sedu.stage.comparison import compare as compare
    from k8sedu.stage.sweeps import sweep as sweep
    from k8sedu.stage.walkthroughs.sentences import Say as Say
    from k8sedu.trace import Trace as Trace
    from k8sedu.versions import show_versions as show_versions

    service = _proxy

__version__ = "0.10.0"

attach(__name__, "__version__")
