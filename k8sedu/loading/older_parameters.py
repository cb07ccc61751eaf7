"""The earlier parameters of functions that were renamed together with their parameters.

Only the function's older name accepts them, so calls by today's name pay nothing.
`k8sedu/loading/renamed.py` reads this table when a program asks for an older name.
"""

PARAMETERS = {}
"""Today's path of a function → older parameter → today's."""
