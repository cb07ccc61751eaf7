"""Runs a Job for each new version, and notes the version when the Job has succeeded."""

WATCHES = ["Job"]


def reconcile(shop, api):
    version = shop["spec"]["version"]
    if shop.get("status", {}).get("migrated") == version:
        return
    name = f"{shop['metadata']['name']}-to-{version}"
    job = api.get("Job", name)
    if job is None:
        pod = {"restartPolicy": "Never", "containers": [{"name": "tool", "image": "tool:1"}]}
        manifest = {"kind": "Job", "metadata": {"name": name}, "spec": {"template": {"spec": pod}}}
        api.create(manifest, owner=shop)
    elif job["status"].get("succeeded"):
        api.status(shop, migrated=version)


def promise(shop, _api):
    """The data has the version of the Shop."""
    return shop.get("status", {}).get("migrated") == shop["spec"]["version"]
