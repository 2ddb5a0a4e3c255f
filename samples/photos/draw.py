"""Draws JPEGs of shapes on cluttered backgrounds, a folder for each class. They stand in for photos.

Usage: python draw.py FOLDER PHOTOS_PER_CLASS [WIDTH [SEED]]
"""

import math
import random
import sys
from pathlib import Path

from PIL import ExifTags, Image, ImageDraw, ImageFilter

Outline = list[tuple[float, float]]

TURN_CLOCKWISE = 6


def star(points: int, inner: float, turn: float = 0) -> Outline:
    corners = [(turn + math.pi * i / points, inner if i % 2 else 1) for i in range(2 * points)]
    return [(radius * math.sin(angle), -radius * math.cos(angle)) for angle, radius in corners]


UP: Outline = [(0, -1), (0.8, 0), (0.25, 0), (0.25, 1), (-0.25, 1), (-0.25, 0), (-0.8, 0)]
ARROWS = {"up": UP, "left": [(y, x) for x, y in UP], "right": [(-y, x) for x, y in UP]}


def draw(outline: Outline, width: int, chance: random.Random) -> Image.Image:
    def colour(low: int, high: int) -> tuple[int, ...]:
        return tuple(chance.randint(low, high) for _ in range(3))

    height = width * 3 // 4
    image = Image.new("RGB", (width, height), colour(0, 120))
    pen = ImageDraw.Draw(image)
    for _ in range(12):
        pen.circle((chance.uniform(0, width), chance.uniform(0, height)), chance.uniform(0.03, 0.2) * width, colour(0, 150))
    centre = complex(width * chance.uniform(0.42, 0.58), height * chance.uniform(0.42, 0.58))
    pose = height * chance.uniform(0.25, 0.38) * complex(1, chance.uniform(-0.25, 0.25))
    corners = [centre + pose * complex(x, y) for x, y in outline]
    pen.polygon([(corner.real, corner.imag) for corner in corners], colour(150, 255))
    return image.filter(ImageFilter.GaussianBlur(width / 200))


def main(folder: Path, count: int, width: int = 320, seed: int = 1) -> None:
    chance = random.Random(seed)
    for name, outline in ARROWS.items():
        (folder / name).mkdir(parents=True, exist_ok=True)
        for number in range(count):
            image, exif = draw(outline, width, chance), Image.Exif()
            # As a phone does, store some sideways.
            if number % 3 == 0:
                image = image.transpose(Image.Transpose.ROTATE_90)
                exif[ExifTags.Base.Orientation] = TURN_CLOCKWISE
            image.save(folder / name / f"{number}.jpg", exif=exif, optimize=True)


if __name__ == "__main__":
    main(Path(sys.argv[1]), *map(int, sys.argv[2:]))
