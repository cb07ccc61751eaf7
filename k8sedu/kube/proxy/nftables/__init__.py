"""kube-proxy's nftables mode: Services as elements of maps.

Read in this order:

1. `names`, `pieces`: the names of chains, and the part of the table that belongs to one Service
   port
2. `table`, `base_table`: the table, and its contents without any Service
3. `proxier`: a sync sends only changes
4. `rules`, `walk`: the meaning of a rule, and a packet's path through the table
"""
