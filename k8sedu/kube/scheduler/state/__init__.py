"""The scheduler's view of the cluster: thousands of nodes stored in columns, and their Pods.

Read in this order:

1. `pods`, `terms`: the requests of a Pod, and the Pods that its affinity selects
2. `columns`, `labels`, `label_index`, `neighbors`, `occupancy`: counts per node
3. `journal`, `table`, `snapshot`: the node table, its changes, and its state during one scheduling
   cycle
4. `nodes`, `node_match`, `node_tree`: the nodes as input for a plugin, the nodes that a selector
   matches, and the order of the search
5. `cluster`, `volumes`: the table with the other objects that plugins read
6. `cache`: Pods that are assumed on a node before the API server confirms the binding
"""
