"""The parts of the package that students' code may read, in a sandbox and on a live page.

This is an allow-list, so a new or renamed folder stays hidden until it is added here.
"""

LIBRARY = (
    *("borg", "docker", "etcd", "kube", "mesos", "protocol", "raft", "swarm", "workload"),
    *("host", "loading", "puzzles", "sim", "stage", "text", "trace"),
    *("__init__.py", "errors.py", "language.py", "limits.py"),
    *("own_releases.py", "releases.py", "versions.py"),
)
"""The models, their views, and what they import."""

TEACHING_TOOLS = (
    *("outputs", "markup", "course", "web", "slides", "homework", "quiz", "publishing", "cli"),
    "notebooks",
)
"""The other folders, which include the solutions, judges and answers. Each imports only from those
before it.
"""
