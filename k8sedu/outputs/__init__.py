"""The files that commands write: their kinds, who may read them, and which may be replaced."""
