"""The trait with a player's encoded film. It is stored compressed, and is read as plain JSON."""

from typing import Any, cast

import traitlets

from k8sedu.stage.browser.patches import unpack_rows


class FilmTrait(traitlets.Dict):
    """A dict whose old rows may be compressed; see `patches`."""

    def get(self, obj: traitlets.HasTraits, cls: type[Any] | None = None) -> dict[str, Any]:
        """Return the film with plain lists. For a long film, that is a copy, and takes a while."""
        return unpack_rows(cast("dict[str, Any]", super().get(obj, cls)))

    def read_stored(self, owner: traitlets.HasTraits) -> dict[str, Any]:
        """Return the film as it is stored."""
        return cast("dict[str, Any]", super().get(owner))
