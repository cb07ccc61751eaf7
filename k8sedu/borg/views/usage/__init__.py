"""Limit, reservation and usage, and what happens when a machine runs short.

`totals` reads them from a run. `chart` plots them over time, and `strip` draws their recent past in
the lab. `pressure` has the words for throttled and killed tasks.

Source: Verma et al., EuroSys 2015, section 5.5 and Figure 12.
"""
