"""All of Raft as a task: you write the server, and a search looks for a run that breaks it.

Read in this order:

1. `client`: the clients that use your key-value store
2. `state`: the few variables that the check reads from your server
3. `rules`: the invariants and progress conditions; `reasons`: why each one matters;
   `anomalies`: why an answer is not linearizable
4. `stages`: election, replication, persistence and the store; `scripts`: rare leader changes
5. `verdict`: `check_server`, and its result; `views` shows it in a notebook
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.raft.whole import views as views

attach(__name__)
