"""The picture of a Pod: what its containers share above, and their lanes over time below.

- `moments` chooses the steps, and `headlines` finds their titles and captions.
- `history` collects what the lanes show, and `layout` gives everything its place.
- `pod`, `containers`, `volumes`, `node` and `lanes` draw, and `description` says the same in words.
- `filming` makes a film of a recorded run, and `live` makes one for a lab.

The *open* Pod is the one that is drawn in full. Each of the others has one line.
"""
