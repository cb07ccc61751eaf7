"""An imitation of what runs inside containers. None of this is part of Kubernetes.

- `known_images/`: the files, users and programs of well-known images
- `programs`, `installed`: what a container does, and whether it can start
- `inside`, `proc`: what a process sees; `web_clients`: the requests that it sends
- `shell/`: runs a container's scripts; `file_modes`: the permissions that the scripts see
- `image_servers/`: answers requests as the servers in these images do

Every kubelet imports the top-level modules. `shell/` and `image_servers/` load on first use.
"""
