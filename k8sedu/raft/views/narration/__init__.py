"""The sentences that explain each step of a Raft run. Start with `captions`."""
