"""Run one notebook and convert it to an HTML page."""
