"""Readers that convert traces of real clusters to workloads.

Read in this order:

1. `rows`: the result of a reader, and the report of bad rows
2. `openb_tables`: Alibaba's GPU cluster of 2023, two CSV files
3. `google_events`: Google's cells of May 2019, events as JSON lines
4. `azure_database`: Azure's packing trace of 2020, an SQLite database
5. `plain`: our own small text format, with failures
6. `files`: opens files and detects their format

Rows that cannot be used are skipped, counted, and reported with file, line and column in
`reading.bad`. The package contains a tiny sample of each format: `k8sedu.workload.specimens`.

    reading = workload.readers.read("nodes.csv", "pods.csv")
    reading.workload.jobs[0], len(reading.bad)
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.workload.readers import plain as plain
    from k8sedu.workload.readers.azure_database import azure as azure
    from k8sedu.workload.readers.files import google as google
    from k8sedu.workload.readers.files import openb as openb
    from k8sedu.workload.readers.files import read as read
    from k8sedu.workload.readers.rows import BadRow as BadRow
    from k8sedu.workload.readers.rows import Reading as Reading

attach(__name__)
