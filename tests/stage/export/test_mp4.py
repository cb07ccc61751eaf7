"""An MP4 shows every step, in the form that slide programs and browsers expect."""

import io
import sys

import av
import numpy as np
import pytest
from PIL import Image
from support.pixel_film import WIDTH, middle_of, relay, share_unlike, step_in

from k8sedu.stage.export import ExportError, Options, Pages, mp4
from k8sedu.stage.export.playback import Playback

LOSS = 10
"""How much the compression may change a channel of a color."""
BT709 = np.array([[1.164, 0, 1.793], [1.164, -0.213, -0.533], [1.164, 2.112, 0]])


def image_of(frame: av.VideoFrame) -> Image.Image:
    """Return a picture in the colors of BT.709, which older versions of av do not apply."""
    planes = frame.reformat(format="yuv444p").to_ndarray()
    rgb = (np.moveaxis(planes, 0, 2) - np.array([16, 128, 128])) @ BT709.T
    return Image.fromarray(rgb.round().clip(0, 255).astype(np.uint8))


def test_the_steps_rest_and_the_message_flies() -> None:
    """An odd width becomes even, the frame rate is constant, and the index comes first."""
    pages = Pages(relay(), Options(width=WIDTH + 1))
    content, playback = mp4.write(pages), Playback(pages)
    assert content.index(b"moov") < content.index(b"mdat")
    with av.open(io.BytesIO(content)) as file:
        codec, frames = file.streams.video[0].codec_context, list(file.decode(video=0))
        assert (codec.name, codec.pix_fmt, codec.colorspace) == ("h264", "yuv420p", 1)
    assert (frames[0].width, frames[0].height % 2) == (WIDTH, 0)
    assert [round(it.time * 30) for it in frames] == list(range(playback.length_ms * 30 // 1_000))
    images = [image_of(frame) for frame in frames[::3]]
    for step in pages.steps:
        image = images[playback.start_ms(step) // 100 + 10]
        assert step_in(image, LOSS) == step
        assert share_unlike(image, pages, pages.marks(step)) == 0
    assert len({round(middle_of(image, "purple", LOSS) or 0) for image in images}) > 15


def test_without_the_encoder_a_gif_is_offered(monkeypatch: pytest.MonkeyPatch) -> None:
    """The message names the license and the command that installs the package."""
    monkeypatch.setitem(sys.modules, "av", None)
    with pytest.raises(ExportError, match=r"GPL.* install .*av>=.*; or save as \.gif"):
        mp4.write(Pages(relay()))
