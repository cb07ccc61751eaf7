"""Everything that an instructor sends or receives: releases, feedback, tables of points, and
reports on similar answers.
"""
