"""The picture of the running lab: its `preview`, its `boards`, its `moments` and their `film`."""
