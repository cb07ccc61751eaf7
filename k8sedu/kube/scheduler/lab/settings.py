"""The controls that start the run over: the profile, the release, and how fast failover is."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube.scheduler.config.profiles import (
    Profile,
    default_profile,
    most_allocated,
    requested_to_capacity_ratio,
)
from k8sedu.kube.scheduler.lab.controls import check_option
from k8sedu.kube.scheduler.releases import minor
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.language import Words
from k8sedu.stage.animation.document import Choice, Control, Toggle

SETTINGS = frozenset({"profile", "release", "fast_failover"})
PROFILES: Mapping[str, Callable[[str], Profile]] = {
    "least": default_profile,
    "most": most_allocated,
    "ratio": lambda release: requested_to_capacity_ratio(
        ((0, 0), (70, 10), (100, 0)), release=release
    ),
}
"""Name → a function that returns the profile for a release. The third profile's points are
(utilization in percent, score), so it prefers nodes that are 70 % full.
"""
PROFILE_LABELS = {
    "least": Words("default: prefer emptier nodes", "默认：偏向更空的节点"),
    "most": Words("MostAllocated: prefer fuller nodes", "MostAllocated：偏向更满的节点"),
    "ratio": Words("RequestedToCapacityRatio: 70 % full", "RequestedToCapacityRatio：偏向 70% 满"),
}
RELEASES = ("1.24", "1.30", "1.33", "1.34", "1.35")
FAST_FAILOVER = {
    "heartbeat_ms": 2_000,
    "monitor_ms": 1_000,
    "grace_period_ms": 5_000,
    "toleration_s": 5,
}


def list_settings(settings: Settings, own: Sequence[Profile]) -> Iterator[Control]:
    """Yield the controls with their current values. `own` has the user's profiles."""
    profiles = tuple(
        (name, PROFILE_LABELS.get(name, name)) for name in _build_profiles(own, settings.release)
    )
    yield Choice(
        "profile", Words("profile", "配置（profile）"), profiles, _name_profile(settings, own)
    )
    releases = tuple((name, name) for name in sorted({*RELEASES, settings.release}, key=minor))
    yield Choice("release", "Kubernetes", releases, settings.release)
    label = Words("evict a failed node's Pods after about 10 s", "节点故障约 10 秒后就驱逐其 Pod")
    yield Toggle("fast_failover", label, FAST_FAILOVER.items() <= settings._asdict().items())


def read_setting(
    settings: Settings, own: Sequence[Profile], control: str, value: object
) -> dict[str, Any]:
    """Return the arguments of `simulate` that change when a control gets this value."""
    if control == "fast_failover":
        return (
            FAST_FAILOVER if value else {name: getattr(Settings(), name) for name in FAST_FAILOVER}
        )
    release = str(value) if control == "release" else settings.release
    name = str(value) if control == "profile" else _name_profile(settings, own)
    profiles = _build_profiles(own, release)
    check_option(name, list(profiles))
    return {"release": release, "profile": profiles[name], "strategy": Settings().strategy}


def _build_profiles(own: Sequence[Profile], release: str) -> dict[str, Profile]:
    profiles = {name: build(release) for name, build in PROFILES.items()}
    return profiles | {profile.name: profile._replace(release=release) for profile in own}


def _name_profile(settings: Settings, own: Sequence[Profile]) -> str:
    if settings.profile is None:
        return "most" if settings.strategy == "MostAllocated" else "least"
    active = settings.profile._replace(release=settings.release)
    profiles = _build_profiles(own, settings.release)
    return next(name for name in reversed(profiles) if profiles[name] == active)
