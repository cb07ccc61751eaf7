"""The Raft algorithm, and nothing else.

Read in this order:

1. `messages`, `log`, `state`: what servers send, and what each of them keeps
2. `election`: RequestVote and PreVote; `roles`, `quorum`: who leads, and how many must agree
3. `replication`: AppendEntries, and InstallSnapshot for a follower that needs compacted entries;
   `progress`: what the leader knows about each follower
4. `node`, `ready`, `storage`: a whole server, its output, and its disk with snapshots
5. `membership`: ConfChange and joint consensus; `read_index`: ReadIndex; `transfer`: how a leader
   steps down
6. `config`, `rules`: the settings, and the rules that you can switch off

In comments, a section or figure is one of the Raft paper, unless it follows "thesis" (Ongaro's
dissertation); "etcd" is the library etcd-io/raft. Each `rules.NAME` is true unless an experiment
switches that rule off, so on a first reading, skip the branches in which it is false.
"""
