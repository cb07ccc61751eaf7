from k8sedu.kube.proxy.sim.published import PUBLISHED, published_seconds


def test_every_figure_has_a_source() -> None:
    """Each figure names its publication, and the table of unknown origin is not included."""
    assert all(found.source for found in PUBLISHED)
    assert not {0.000575, 0.000614, 0.001023, 0.001821} & {found.seconds for found in PUBLISHED}


def test_no_digits_for_nftables() -> None:
    """The data for nftables was only published as charts, so there are no numbers for it."""
    assert not [found for found in PUBLISHED if found.mode == "nftables"]
    assert published_seconds("nftables", 10_000) is None


def test_interpolation() -> None:
    """Values between two published points are interpolated, and beyond the last one its value is
    used.
    """
    assert published_seconds("iptables", 15_000) == (9.5 + 20.0) / 2
    assert published_seconds("iptables", 30_000) == 20.0
    assert published_seconds("ipvs", 1) == 0.0008
