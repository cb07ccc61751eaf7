"""The Service's pictures, its lab and its explanations."""

from support.service_manifests import PREFERENCES, build_node, build_pod, build_service

from sentences.subject import Subject

PUBLISHING = [build_service("", type="LoadBalancer", publishNotReadyAddresses=True)]
BALANCED = [build_service("", type="LoadBalancer", externalTrafficPolicy="Local")]
ZONED = {
    preference: [
        build_service(preference, type="NodePort"),
        *(build_node(f"node-{number}", zone) for number, zone in enumerate("aab", 1)),
        *(build_pod(f"web-{number}", nodeName=f"node-{number}") for number in (1, 2, 3)),
    ]
    for preference in PREFERENCES
}
SHORT = "duration='4s', requests_per_s=4, start_ms=400"

SUBJECT = Subject(
    files=(
        "kube/proxy/views/**/*.py",
        "kube/customers/views/**/*.py",
        "kube/proxy/lab/*.py",
        "kube/proxy/faults.py",
        "kube/views/cluster/requests.py",
        "kube/views/cluster/traffic.py",
        "kube/views/explaining/losses.py",
        "kube/views/explaining/services.py",
    ),
    skipped_files=("kube/proxy/views/shop/*.py",),
    labs=(
        "service.lab()",
        'service.lab(mode="ipvs", pods=1)',
        'service.lab(mode="userspace", pods=2)',
    ),
    runs=(
        f"service.simulate(script, {SHORT}, grace_ms=0, services=3000)",
        f"service.simulate(script, {SHORT}, internal_policy='Local', outside_per_s=4)",
        f"service.simulate(script, {SHORT}, mode='userspace', internal_policy='Local')",
        f"service.simulate(script, {SHORT}, mode='ipvs', affinity_seconds=60, grace_ms=300)",
        f"service.simulate(script, {SHORT}, mode='ipvs', scheduler='sh', protocol='UDP')",
        f"service.simulate(script, {SHORT}, mode='nftables', protocol='UDP', release='1.33')",
        f"service.simulate(script, {SHORT}, objects=PUBLISHING, outside_per_s=4)",
        f"service.simulate(script, {SHORT}, objects=BALANCED, outside_per_s=6)",
        *(f"service.simulate(script, {SHORT}, objects=ZONED[{key!r}])" for key in PREFERENCES[1:]),
    ),
    lines=(
        *(f"{verb} web-1" for verb in ("crash", "delete", "start", "unready", "ready")),
        *(f"{verb} web-2" for verb in ("crash", "delete", "unready")),
        *("scale 0", "scale 1", "scale 5", "rollout", "rate 0", "grace 0s", "sync_period 3s"),
        "customers to web: 40/s, each takes 100ms, timeout 500ms, 1 retry",
    ),
    period_ms=(200, 2_000),
    views=(None, "packet"),
)
