"""The picture of term and revision. Start with `film`; `timelines` has the charts."""
