"""The files that commands write: their kinds, who may read them, and whether one may be replaced."""
