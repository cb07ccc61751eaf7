"""The logo and the footer of a deck or a page, from the command line or the notebook's metadata."""

from html import escape
from pathlib import Path
from typing import NamedTuple

from k8sedu.markup.embedding import file_to_data_uri
from k8sedu.markup.notebook import Notebook, NotebookError

PICTURES = (".svg", ".png", ".jpg", ".jpeg", ".gif", ".webp")


class Branding(NamedTuple):
    """The `data:` address of a logo, and the text of a footer. Each may be empty."""

    logo: str = ""
    footer: str = ""

    def html(self) -> str:
        """Return the elements for a slide or the end of a page."""
        footer = f'<div class="footer">{escape(self.footer)}</div>' if self.footer else ""
        return footer + (f'<img src="{self.logo}" class="logo" alt="Logo">' if self.logo else "")


def branding_of(
    notebook: Notebook, *, logo: Path | None = None, footer: str | None = None
) -> Branding:
    """Return the given logo and footer, or else those under `k8sedu` in the notebook's metadata.

    Raises:
        NotebookError: the logo is missing, or is not a picture.
    """
    section = notebook.metadata.get("k8sedu")
    settings = section if isinstance(section, dict) else {}
    if logo is None and settings.get("logo"):
        logo = notebook.path.parent / str(settings["logo"])
    if logo and logo.suffix.lower() not in PICTURES:
        raise NotebookError(f"the logo {logo} is not a picture, expected {', '.join(PICTURES)}")
    if logo and not logo.is_file():
        raise NotebookError(f"the logo {logo} does not exist")
    footer_text = str(settings.get("footer") or "") if footer is None else footer
    return Branding(file_to_data_uri(logo) if logo else "", footer_text)
