"""The sequence diagram, for protocols, Raft and etcd: lifelines side by side, and time downward.

Read in this order:

- `marks`: what a diagram consists of, such as arrows, signs and states
- `drawing`: marks as shapes, scrolled to one place
- `placement`: the rows of a diagram whose labels are on its arrows
- `label_room`: the places where a label meets no other label and no arrow
"""
