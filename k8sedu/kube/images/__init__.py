"""An imitation of what runs inside containers. None of this is part of Kubernetes.

- `known_images/`: the files, users and programs of well-known images
- `shell/`: runs a container's scripts; `file_modes`: the permissions that the scripts see
- `image_servers/`: answers requests as the servers in these images do
"""
