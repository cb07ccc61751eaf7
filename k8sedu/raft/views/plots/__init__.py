"""The matplotlib charts of Raft: `charts` shows one run, and `cdf` many elections."""
