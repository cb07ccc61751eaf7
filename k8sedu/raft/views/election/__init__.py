"""The picture of leader election: the ring of servers, their votes, logs and lanes.

`film` chooses the steps, `scene` draws one of them, and `lecture` draws the form for slides.
"""
