"""Compares the pixels of the booted image's screen with the README's picture."""
import os
import re
from xml.etree import ElementTree

from etcdlab import check
from etcdlab.tier import REPOSITORY

README_PICTURE = os.path.join(REPOSITORY, "image/screens/wizard.svg")
COLUMNS, ROWS = 80, 25
# VGA's text mode has only six bits for each of red, green and blue.
TOLERANCE = 6


def is_near(pixel, colour):
    return all(abs(a - b) <= TOLERANCE for a, b in zip(pixel, colour))


class Screendump:
    """A PPM file from QEMU, divided into 80x25 cells."""

    def __init__(self, path):
        with open(path, "rb") as file:
            data = file.read()
        header = re.match(rb"P6\s(\d+) (\d+)\s255\s", data)
        self.width, self.height, self.pixels = int(header[1]), int(header[2]), data[header.end():]

    def colours(self, row, column):
        width, height = self.width // COLUMNS, self.height // ROWS
        starts = (3 * (y * self.width + x) for y in range(row * height, (row + 1) * height)
                  for x in range(column * width, (column + 1) * width))
        return {self.pixels[start:start + 3] for start in starts}


def read_picture():
    """Returns the rows of the README's picture as text, and each cell's colours: the background, and the character's."""
    svg = ElementTree.parse(README_PICTURE).getroot()
    width, height = int(svg.get("width")) // COLUMNS, int(svg.get("height")) // ROWS
    rows, colours = [[" "] * COLUMNS for _ in range(ROWS)], {}
    for element in svg:
        row, fill = int(element.get("y")) // height, bytes.fromhex(element.get("fill")[1:])
        if element.tag.endswith("rect"):
            first = int(element.get("x")) // width
            colours.update({(row, first + i): [fill] for i in range(int(element.get("width")) // width)})
            continue
        for x, character in zip(element.get("x").split(), element.text, strict=True):
            rows[row][int(x) // width] = character
            colours[row, int(x) // width].append(fill)
    return ["".join(row).rstrip() for row in rows], colours


def check_readme_picture(text, path):
    """`text` and the screendump at `path` are those of the screen "What happened" in the main scene."""
    rows, colours = read_picture()
    # The header names the image's version and signing key, and the disk's name depends on the machine.
    expected, shown = (re.sub(r"/dev/vd\w", "DISK", "\n".join(lines[1:])) for lines in (rows, text.split("\n")))
    check(shown == expected, f"the README's picture does not have the image's text:\n{text}")
    dump = Screendump(path)
    for (row, column), wanted in colours.items():
        found = dump.colours(row, column)
        is_same = len(found) == len(wanted) and all(any(is_near(pixel, colour) for pixel in found) for colour in wanted)
        check(row == 0 or is_same, f"the README's picture has other colours than {path} in row {row}, column {column}")


def check_large_font(path):
    """On a framebuffer of 1280x800, the panel begins where it does in the README's picture only with the large font."""
    dump, (_, colours) = Screendump(path), read_picture()
    check((dump.width, dump.height) == (1280, 800), f"the firmware's screen has {dump.width}x{dump.height} pixels")
    for column in (1, 3, 78, 79):
        found = dump.colours(ROWS // 2, column)
        check(all(is_near(pixel, colours[ROWS // 2, column][0]) for pixel in found),
              f"{path} does not have the backdrop, panel and shadow of a screen of {COLUMNS}x{ROWS}")
