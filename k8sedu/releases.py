"""The releases of Kubernetes and etcd that the models follow, unless a call passes `release=`."""

KUBERNETES = "1.35"
"""The default release of all Kubernetes components."""
KUBERNETES_MINOR = int(KUBERNETES.partition(".")[2])
KUBERNETES_BUILD = f"v{KUBERNETES}.6"
"""The patch release that the API server and the kubelets report."""
ETCD = "3.6.6"
"""The default release of etcd."""
