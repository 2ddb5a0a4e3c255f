"""Writes random photos, each with the pixels that Pillow makes of it by the rules of torchvision's Resize and CenterCrop."""

import io
import random
import sys
from pathlib import Path

try:
    import numpy as np
    from PIL import ExifTags, Image, ImageOps
except ImportError:
    sys.exit(3)

MODES = {
    "JPEG": ["RGB", "L"],
    "WEBP": ["RGB", "RGBA"],
    "PNG": ["RGB", "RGBA", "LA", "P"],
    "GIF": ["P"],
    "TIFF": ["RGB", "RGBA", "L", "LA", "P", "1", "CMYK", "I;16"],
}


def write(folder: Path, number: int, rng: random.Random) -> None:
    width, height = rng.randint(1, 40), rng.randint(1, 40)
    resize = max(width, height) + rng.randint(0, 9)
    size = rng.randint(1, 300), rng.randint(1, 300)
    form, mode = rng.choice([(form, mode) for form, modes in MODES.items() for mode in modes])
    photo = Image.frombytes("RGBA", size, rng.randbytes(4 * size[0] * size[1]))
    if mode == "I;16":
        photo = Image.fromarray(np.asarray(photo).view("<u2")[:, :, 0] | 0x1000)
    else:
        photo = photo.convert("RGB").quantize(17) if mode == "P" else photo.convert(mode)
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = number % 8 + 1
    options: dict[str, object] = {"exif": exif, "lossless": True, "exact": True, "progressive": rng.random() < 0.3}
    if mode == "P" and form != "TIFF":
        options["transparency"] = rng.randrange(17)
    if form == "TIFF":
        options["compression"] = rng.choice(["raw", "tiff_lzw", "tiff_adobe_deflate", "packbits"])
    if form == "WEBP" and rng.random() < 0.5:
        # Pillow strips one marker, and cameras leave theirs in the file.
        options["exif"] = b"Exif\0\0" + exif.tobytes()
    path = folder / f"{number}-{width}-{height}-{resize}.photo"
    photo.save(path, form, **options)

    upright = ImageOps.exif_transpose(Image.open(io.BytesIO(path.read_bytes())))
    # Pillow would clip 16 bits instead of scaling them.
    upright = (Image.fromarray((np.asarray(upright) >> 8).astype("u1")) if mode == "I;16" else upright).convert("RGB")
    across, down = (resize * side // min(size) for side in upright.size)
    left, top = round((across - width) / 2), round((down - height) / 2)
    crop = upright.resize((across, down), Image.Resampling.BILINEAR).crop((left, top, left + width, top + height))
    path.with_suffix(".planes").write_bytes(np.asarray(crop).transpose(2, 0, 1).tobytes())


if __name__ == "__main__":
    generator = random.Random(sys.argv[2])
    for index in range(int(sys.argv[3])):
        write(Path(sys.argv[1]), index, generator)
