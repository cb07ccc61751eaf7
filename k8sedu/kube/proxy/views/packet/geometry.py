"""Distances within the picture of a packet's path, in pixels. `scene` places its large boxes.

An x or y is measured from the top left corner of the box that it belongs to. Margins are the sum
of the free space to the left and right of a text.
"""

# The client and the Service.
CLIENT_NAME_Y = 20
CLIENT_ADDRESS_Y = 39
SERVICE_NAME_Y = 22
SERVICE_ADDRESS_Y = 42
SERVICE_NOTE_Y = 84
NOTE_PITCH = 17
NAME_MARGINS = 10
ADDRESS_MARGINS = 8

# The node and its table of addresses.
NODE_TITLE_Y = 21
NODE_PADDING = 16
TABLE_PITCH = 24
ADDRESS_WIDTH = 148

# A rule. One that does not match needs room for a cross.
RULE_HEIGHT = 21
TEXT_X = 7
TEXT_Y = 11
CROSS_FROM_RIGHT = 9
RULE_MARGINS = 12
MISSED_RULE_MARGINS = 23
UNCHECKED_RULE_MARGINS = 20

# Arrows. A bend is the horizontal offset of a curve's control points.
ARROW_START_GAP = 2
ARROW_END_GAP = 4
ENTRY_BEND = 22
LOOP_BEND = 15
CROSSING_BEND = 11

# The center of the packet.
PACKET_BELOW_CLIENT = 24
PACKET_BESIDE_CLIENT = 16
PACKET_BESIDE_RULE = 6
PACKET_BEFORE_POD = 17
PACKET_WITHOUT_POD_Y = 200
