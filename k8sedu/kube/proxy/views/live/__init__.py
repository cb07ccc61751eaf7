"""The picture of a Service in a running lab: its `moments`, `scene`, `strip` and `film`."""
