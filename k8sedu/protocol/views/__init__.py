"""The animation of any protocol: each node's variables above a sequence diagram.

Read in this order:

1. `story`: which steps of a run become rows of the diagram
2. `variables`: what a node's card shows, and what a step has changed
3. `captions`: one step in words
4. `layout`: where the cards and their variables go on a page, a slide and a phone
5. `cards`, `diagram`, `tray`: the three parts of the picture; the tray exists only in a lab
6. `points`, `film`: the steps for the slides, and the whole animation

These files read only a trace, so they never run the code of a protocol.
"""
