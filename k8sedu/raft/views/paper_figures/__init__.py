"""Figures in the style of the Raft paper: the role diagram, and logs as rows of boxes."""
