"""The stage: pictures as data, a renderer for stills, and a player.

Read in this order. A folder imports only from those before it:

- `scenes/`: one instant as shapes
- `layout/`: labels and signs that many pictures share
- `animation/`: a film of scenes
- `sequence/`: the sequence diagram
- `walkthroughs/`: a film that is built up one sentence at a time
- `rendering/`: a scene as marks and as SVG
- `plots/`: charts in matplotlib
- `browser/`: a film as JSON and HTML; the player's JavaScript is in `js/`
- `export/`: an animation as PNG, SVG, GIF, MP4, PDF, PPTX or HTML
- `widgets/`: the player and the lab in a notebook
- `narration`: a walkthrough of any picture
- `verbs`, `comparison`: `play` and `plot` of one run, and of several
- `explanation`: `explain` of a run

The stage is part of the views: it does not import any simulation, and only receives values.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.stage.animation.document import Action as Action
    from k8sedu.stage.animation.document import Band as Band
    from k8sedu.stage.animation.document import Button as Button
    from k8sedu.stage.animation.document import Choice as Choice
    from k8sedu.stage.animation.document import Document as Document
    from k8sedu.stage.animation.document import DocumentError as DocumentError
    from k8sedu.stage.animation.document import Frame as Frame
    from k8sedu.stage.animation.document import Jump as Jump
    from k8sedu.stage.animation.document import Legend as Legend
    from k8sedu.stage.animation.document import Mark as Mark
    from k8sedu.stage.animation.document import Prompt as Prompt
    from k8sedu.stage.animation.document import Range as Range
    from k8sedu.stage.animation.document import Slider as Slider
    from k8sedu.stage.animation.document import TextBox as TextBox
    from k8sedu.stage.animation.document import Toggle as Toggle
    from k8sedu.stage.comparison import Comparison as Comparison
    from k8sedu.stage.explanation import Explanation as Explanation
    from k8sedu.stage.narration import list_names as list_names
    from k8sedu.stage.narration import walkthrough as walkthrough
    from k8sedu.stage.plots import charts as charts
    from k8sedu.stage.rendering.svg import film_strip as film_strip
    from k8sedu.stage.rendering.svg import still as still
    from k8sedu.stage.scenes import icons as icons
    from k8sedu.stage.scenes import theme as theme
    from k8sedu.stage.scenes.descriptions import Fact as Fact
    from k8sedu.stage.scenes.descriptions import StateRow as StateRow
    from k8sedu.stage.scenes.motion import Countdown as Countdown
    from k8sedu.stage.scenes.motion import Ramp as Ramp
    from k8sedu.stage.scenes.motion import number_at as number_at
    from k8sedu.stage.scenes.motion import text_at as text_at
    from k8sedu.stage.scenes.parts import Parts as Parts
    from k8sedu.stage.scenes.scene import Scene as Scene
    from k8sedu.stage.scenes.scene import SceneError as SceneError
    from k8sedu.stage.scenes.shapes import Arc as Arc
    from k8sedu.stage.scenes.shapes import Circle as Circle
    from k8sedu.stage.scenes.shapes import Group as Group
    from k8sedu.stage.scenes.shapes import Icon as Icon
    from k8sedu.stage.scenes.shapes import Label as Label
    from k8sedu.stage.scenes.shapes import Line as Line
    from k8sedu.stage.scenes.shapes import Path as Path
    from k8sedu.stage.scenes.shapes import Rect as Rect
    from k8sedu.stage.scenes.shapes import Shape as Shape
    from k8sedu.stage.scenes.shapes import Token as Token
    from k8sedu.stage.scenes.text_metrics import fit as fit
    from k8sedu.stage.scenes.text_metrics import text_width as text_width
    from k8sedu.stage.scenes.text_metrics import wrap as wrap
    from k8sedu.stage.walkthroughs.film import walk_through as walk_through
    from k8sedu.stage.walkthroughs.sentences import Say as Say
    from k8sedu.stage.widgets.clocks import together as together
    from k8sedu.stage.widgets.explore import Explorer as Explorer
    from k8sedu.stage.widgets.history import History as History
    from k8sedu.stage.widgets.player import Player as Player
    from k8sedu.web.live.file import live_page as live_page

attach(__name__)
