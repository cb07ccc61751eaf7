"""The picture of a cluster: a row is an owner, and a column is a node.

- `moments` chooses the steps, and `survey` measures what the whole film needs room for.
- `board` reads one frame, and `headlines` finds its title and caption.
- `arrangement` decides on the columns and on the amount of detail.
- `scene` draws a board with `columns`, `rows`, `chips`, `strips` and `timeline`.

A *workload* is an owner that nothing in the picture owns, with all that belongs to it.
"""
