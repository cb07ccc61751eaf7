"""The lab without time of releases up to 0.7.0. It is frozen, and only older programs, lessons and
saved labs reach it.
"""
