"""The picture of the write-ahead log, as records and as bytes. Start with `scene`."""
