"""The Kubernetes API over HTTP, as the real kubectl, helm and client libraries use it.

Read in this order:

1. `messages`, `routes`, `resources`: a request, the resource in its path, and all resources
2. `discovery`, `openapi`: how a client learns which resources exist
3. `bodies`, `protobuf`, `versions`, `custom`: decoding and validating what a client sends
4. `changes`, `subresources`: writes; `layouts`, `field_sets`, `managers`: who owns which field
5. `roles`, `access`, `escalation`: access control
6. `forms`, `tables`, `go_errors`: the form of the responses
7. `api`: all of this as one server; `sessions`: a request as a line of a scenario

These modules open no sockets; `kube.sim.served` makes a cluster reachable at an address.
"""
