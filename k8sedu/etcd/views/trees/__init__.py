"""The picture of etcd's two trees, the key index and the backend. Start with `scene`."""
