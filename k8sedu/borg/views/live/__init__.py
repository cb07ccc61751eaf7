"""The picture of the lab, which keeps running.

`moments` chooses what to show, `scene` draws one moment, and `film` continues the animation after
an action without drawing its past again.
"""
