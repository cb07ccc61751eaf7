"""Runs a Pod on each node, and lists their addresses in a ConfigMap."""

WATCHES = ["Pod", "ConfigMap"]


def reconcile(shop, api):
    name = shop["metadata"]["name"]
    for node in api.list("Node"):
        host = node["metadata"]["name"]
        if api.get("Pod", f"{name}-{host}") is None:
            spec = {"nodeName": host, "containers": [{"name": "peer", "image": "peer:1"}]}
            metadata = {"name": f"{name}-{host}"}
            api.create({"kind": "Pod", "metadata": metadata, "spec": spec}, owner=shop)
    data = {"peers": ",".join(addresses(shop, api))}
    config = api.get("ConfigMap", name)
    if config is None:
        api.create({"kind": "ConfigMap", "metadata": {"name": name}, "data": data}, owner=shop)
    elif config["data"] != data:
        api.update({**config, "data": data})


def addresses(shop, api):
    pods = api.list("Pod", owner=shop)
    return sorted(pod["status"]["podIP"] for pod in pods if pod["status"]["phase"] == "Running")


def promise(shop, api):
    """The ConfigMap has the address of the Pod on each node."""
    listed = api.get("ConfigMap", shop["metadata"]["name"])["data"]["peers"].split(",")
    return listed == addresses(shop, api) and len(listed) == len(api.list("Node")) > 0
