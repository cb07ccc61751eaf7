"""Walkthroughs: any animation, built up one sentence at a time.

- `sentences`: what the author writes; `markdown`: its emphasis and code
- `places`, `script`: the frame at which a sentence stands
- `names`, `directions`: what its names mean in the picture
- `shots`: the plan of all frames
- `hiding`, `pointing`, `own_step`: what a sentence removes, highlights and uncovers
- `notes`, `routes`, `room`: what it writes on the picture, and where
- `film`: `walk_through`, from an animation to an animation
"""
