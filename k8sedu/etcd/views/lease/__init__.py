"""The picture of lease expiry. Start with `film`; `charts` has the matplotlib charts."""
