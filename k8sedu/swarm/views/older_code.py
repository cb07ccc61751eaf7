"""The ranks that release 0.4.0 offered, for older programs; see `k8sedu/loading/older_paths.py`."""

UPDATE_RANKS = {"update_status": 0, "failed": 0, "rejected": 0, "end": 0, "running": 1}
MESH_RANKS = {"ask": 1, "choose": 0, "refused": 0, "answer": 2}
