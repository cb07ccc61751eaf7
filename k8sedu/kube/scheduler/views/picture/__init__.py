"""The picture of kube-scheduler: Pods in nodes, and nodes in zones, below the rules of the Pod.

`film` turns boards into an animation, and `scene` draws one of them. `layout` measures a whole
animation once, so that no node moves. The parts are in `header`, `cards`, `chips` and `footer`.
`folding` merges the nodes of a large cluster, `names` shortens names, and `description` describes
the same board in words.
"""
