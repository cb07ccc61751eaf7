import pytest

from k8sedu.markup import charts


def test_a_figure_is_read_from_plotlys_html() -> None:
    """Renderers that send only HTML give the same chart, with the frames of its animation."""
    objects = pytest.importorskip("plotly.graph_objects", reason="plotly is not installed")
    frames = [objects.Frame(data=[objects.Bar(y=[3])])]
    html = objects.Figure(objects.Bar(y=[1]), {"title": "Load"}, frames).to_html(
        include_plotlyjs="cdn"
    )
    figure = charts.figure_in(html)
    assert figure is not None
    assert figure["data"] == [{"y": [1], "type": "bar"}]
    assert figure["frames"][0]["data"][0]["y"] == [3]
    assert 'aria-label="Load"' in charts.html_of(figure)


@pytest.mark.parametrize(
    "kind", ["heatmap", "treemap", "scattermap", "scattergeo", "densitymapbox"]
)
def test_only_maps_need_the_network(kind: str) -> None:
    """A heatmap or a treemap is not a map."""
    is_map = "needs the network" in charts.explain_undrawable({"data": [{"type": kind}]})
    assert is_map == (kind not in {"heatmap", "treemap"})


def test_a_page_without_charts_has_no_plotly() -> None:
    """Its script is several megabytes long."""
    assert charts.script("<p>Plotly</p>") == ""
