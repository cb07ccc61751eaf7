"""The lab without time, which `scheduler.lab()` opened up to release 0.7.0. It is frozen.

Only earlier lesson editions, saved labs and programs that use its attributes reach it.
"""
