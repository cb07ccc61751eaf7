"""An animation as an MP4 in the form that most programs play: H.264 in yuv420p, with even sides, a
constant frame rate, and the index at the start of the file.

The encoder comes with the package `av`. Its wheels contain x264, which is under the GPL, so it is
an optional extra.
"""

import tempfile
from pathlib import Path
from typing import Any

import numpy as np

from k8sedu.host.installing import install_hint_for_extra
from k8sedu.stage.export.canvas import picture, pixels_of
from k8sedu.stage.export.options import ExportError
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback
from k8sedu.stage.export.text_tracks import add_text_tracks

WIDTH = 1_280
PER_SECOND = 30
ENCODER = "libx264"
QUALITY = {"crf": "20", "preset": "veryfast", "tune": "animation"}
BT709 = 1
LIMITED_RANGE = 1


def write(pages: Pages) -> bytes:
    """Return the animation as an MP4.

    Raises:
        ExportError: the encoder is not installed.
    """
    av = _import_av()
    playback = Playback(pages)
    # FFmpeg opens the file a second time to move the index, so it needs a real file.
    with tempfile.TemporaryDirectory(prefix="k8sedu-") as folder:
        path = Path(folder) / "animation.mp4"
        with av.open(str(path), "w", options={"movflags": "+faststart"}) as file:
            file.metadata["comment"] = "k8sedu"
            _encode_video(av, file, pages, playback)
        return path.read_bytes()


def _import_av() -> Any:
    try:
        import av
    except ImportError:
        raise ExportError(
            f"MP4 needs the package av, which contains the GPL encoder x264: {install_hint_for_extra('video')};"
            " or save as .gif, which needs nothing more"
        ) from None
    if ENCODER not in av.codecs_available:
        raise ExportError("the installed package av has no x264 encoder for MP4; save as .gif")
    return av


def _encode_video(av: Any, file: Any, pages: Pages, playback: Playback) -> None:
    width = (pages.options.width or WIDTH) // 2 * 2
    height = pixels_of((pages.width, pages.height), width)[1] // 2 * 2
    stream = file.add_stream(ENCODER, PER_SECOND, QUALITY)
    codec = stream.codec_context
    codec.width = width
    codec.height = height
    codec.pix_fmt = "yuv420p"
    # Players guess the colors of a video without these tags, and they guess differently.
    codec.colorspace = codec.color_primaries = codec.color_trc = BT709
    codec.color_range = LIMITED_RANGE
    file.mux(add_text_tracks(av, file, pages, playback))
    start = 0
    for marks, ticks in playback.shots(PER_SECOND):
        pixels = np.asarray(picture(marks, (width, height), width / pages.width))
        frame = av.VideoFrame.from_ndarray(pixels, "rgba")
        frame = frame.reformat(format="yuv420p", dst_colorspace="ITU709")
        for tick in range(start, start + ticks):
            frame.pts = tick
            file.mux(stream.encode(frame))
        start += ticks
    file.mux(stream.encode())
