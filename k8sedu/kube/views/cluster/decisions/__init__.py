"""The decisions of controllers in words, for the picture of a cluster and for `explain`.

Every number comes from the decision that the run has recorded (`controllers/runtime/decisions.py`).
"""
