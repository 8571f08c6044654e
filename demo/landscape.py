"""Draws a mountain landscape as a PNG, so that the demo needs no image files."""

import math
import struct
import zlib

Color = tuple[int, int, int]

SKY_TOP, SKY_BOTTOM, SUN = (96, 150, 214), (255, 206, 150), (255, 246, 214)
# From back to front: the distance from the top as a fraction of the height, and the colour.
RIDGES = [(0.50, (140, 138, 180)), (0.63, (92, 110, 156)), (0.76, (50, 88, 118)), (0.90, (24, 66, 76))]


def blend(start: Color, end: Color, fraction: float) -> bytes:
    fraction = min(1.0, max(0.0, fraction))
    return bytes(round(a + (b - a) * fraction) for a, b in zip(start, end))


def ridge_offset(x: float, phase: float) -> float:
    return sum((0.5 - abs(math.sin(x * frequency + phase * frequency))) * 0.7 / frequency for frequency in (5, 11, 23, 53))


def png_chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def landscape(width: int, height: int, variant: int = 0) -> bytes:
    sky = [blend(SKY_TOP, SKY_BOTTOM, y / (0.55 * height)) for y in range(height)]
    columns = []
    for x in range(width):
        column = sky.copy()
        sun_y, half_chord = int(0.36 * height), int(math.sqrt(max(0, (0.11 * height) ** 2 - (x - 0.7 * width) ** 2)))
        column[sun_y - half_chord:sun_y + half_chord] = [bytes(SUN)] * (2 * half_chord)
        for index, (level, color) in enumerate(RIDGES):
            top = int((level - ridge_offset(x / width, variant + 1.7 * index)) * height)
            column[top:] = [bytes(color)] * (height - top)
        columns.append(column)
    header = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)  # 8-bit RGB
    rows = b"".join(b"\0" + b"".join(row) for row in zip(*columns))
    return b"\x89PNG\r\n\x1a\n" + png_chunk(b"IHDR", header) + png_chunk(b"IDAT", zlib.compress(rows)) + png_chunk(b"IEND", b"")
