"""Where all Pods of a cluster are: as `tables`, and at one `moment`."""
