"""Read PDF and PPTX files as other programs do: poppler, LibreOffice and python-pptx."""

import subprocess
import zipfile
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
from lxml import etree
from PIL import Image, ImageFilter
from pptx import Presentation

from k8sedu import raft
from k8sedu.stage import Document
from support.needs import path_of

FILL = "noFill solidFill"
RUN = f"ln {FILL} highlight latin ea cs hlinkClick"
ORDER = {
    "presentation": "sldMasterIdLst notesMasterIdLst sldIdLst sldSz notesSz defaultTextStyle",
    "sld": "cSld clrMapOvr transition AlternateContent timing",
    "nvGrpSpPr": "cNvPr cNvGrpSpPr nvPr",
    "sp": "nvSpPr spPr style txBody",
    "nvSpPr": "cNvPr cNvSpPr nvPr",
    "pic": "nvPicPr blipFill spPr",
    "nvPicPr": "cNvPr cNvPicPr nvPr",
    "blipFill": "blip stretch",
    "graphicFrame": "nvGraphicFramePr xfrm graphic",
    "nvGraphicFramePr": "cNvPr cNvGraphicFramePr nvPr",
    "spPr": f"xfrm custGeom prstGeom {FILL} ln",
    "xfrm": "off ext",
    "custGeom": "avLst gdLst ahLst cxnLst rect pathLst",
    "ln": f"{FILL} prstDash custDash round headEnd tailEnd",
    "txBody": "bodyPr lstStyle p",
    "pPr": "lnSpc spcBef spcAft buClr buFontTx buNone buAutoNum buChar",
    "r": "rPr t",
    "rPr": RUN,
    "tbl": "tblPr tblGrid tr",
    "tc": "txBody tcPr",
    "tcPr": f"lnL lnR lnT lnB {FILL}",
}
"""The order of child elements in the schemas of ECMA-376, as far as we write them."""


@cache
def election() -> Document:
    """Return a film of Raft whose leader crashes; it has a short version."""
    run = raft.simulate(size=5, seed=7, duration_ms=1300, faults=["at 900ms crash n5"])
    return run.play().film


def program(name: str, *arguments: object) -> str:
    """Run a program, and return what it prints."""
    folder = Path(path_of("libreoffice" if name == "soffice" else "poppler")).parent
    done = subprocess.run([folder / name, *map(str, arguments)], capture_output=True, check=True)
    assert name == "soffice" or not done.stderr, done.stderr
    return done.stdout.decode()


def pdf_texts(pdf: Path) -> list[str]:
    """Return the text of each page."""
    return program("pdftotext", "-enc", "UTF-8", "-raw", pdf, "-").split("\f")[:-1]


def pdf_images(pdf: Path, width: int) -> list[Image.Image]:
    """Return each page as an image."""
    program("pdftoppm", "-scale-to-x", width, "-scale-to-y", -1, pdf, pdf.with_suffix(""))
    return [loaded(path) for path in sorted(pdf.parent.glob(f"{pdf.stem}-*.ppm"))]


def loaded(source: Any) -> Image.Image:
    """Return an image whose file is closed."""
    with Image.open(source) as image:
        return image.convert("RGB")


def shown_by_libreoffice(pptx: Path) -> Path:
    """Return a PDF of the slides as LibreOffice draws them."""
    folder = pptx.parent / "libreoffice"
    profile = f"-env:UserInstallation={(folder / 'profile').as_uri()}"
    program("soffice", profile, "--headless", "--convert-to", "pdf", "--outdir", folder, pptx)
    return folder / f"{pptx.stem}.pdf"


def difference(one: Image.Image, other: Image.Image) -> float:
    """Return the share of pixels that differ clearly, even after blurring."""
    blur = ImageFilter.GaussianBlur(2)
    first, second = (
        np.asarray(image.convert("RGB").resize(one.size).filter(blur), dtype=int)
        for image in (one, other)
    )
    return float((abs(first - second).max(axis=2) > 40).mean())


def letters(texts: Iterable[str]) -> Counter[str]:
    """Count the letters of texts, since readers of a PDF join and order them as they like."""
    return Counter("".join("".join(texts).split()))


def slides_of(pptx: Path) -> list[Any]:
    """Return the slides, after checking what would make PowerPoint repair the file."""
    assert list(misordered(pptx)) == []
    slides = list(Presentation(str(pptx)).slides)
    for slide in slides:
        shapes = list(shapes_of(slide))
        assert len({shape.shape_id for shape in shapes}) == len(shapes)
        assert len({shape.name for shape in shapes}) == len(shapes)
        assert all(shape.width >= 0 and shape.height >= 0 for shape in shapes)
    return slides


def shapes_of(owner: Any) -> Iterator[Any]:
    """Yield the shapes of a slide, including those in groups."""
    for shape in owner.shapes:
        yield shape
        if hasattr(shape, "shapes"):
            yield from shapes_of(shape)


def slide_texts(slide: Any) -> dict[str, str]:
    """Return the text of each shape by its name, except for the slide's number."""
    written = (
        shape for shape in shapes_of(slide) if shape.element.xpath("p:txBody[not(.//a:fld)]")
    )
    return {shape.name: shape.text_frame.text for shape in written}


def misordered(pptx: Path) -> Iterator[str]:
    """Yield each element whose children are not in the order of the schema."""
    with zipfile.ZipFile(pptx) as package:
        for name in package.namelist():
            if not name.startswith(("ppt/slides/slide", "ppt/presentation")):
                continue
            for element in etree.fromstring(package.read(name)).iter(*(f"{{*}}{t}" for t in ORDER)):
                order = ORDER[etree.QName(element).localname].split()
                children = [etree.QName(child).localname for child in element]
                known = [child for child in children if child in order]
                is_root_of_shapes = "chOff" in children
                if children != sorted(known, key=order.index) and not is_root_of_shapes:
                    yield f"{name}: {element.tag} has {children}"
