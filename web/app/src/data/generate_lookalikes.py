#!/usr/bin/python3
"""Prints lookalikes.json: for each Latin letter, the characters that resemble it. See README.md."""

import json
import unicodedata

import icu  # type: ignore

CHECKER = icu.SpoofChecker()


def latin_letter(character: str) -> str:
    """Returns the lower-case letter that the character can be confused with, or an empty string."""
    skeleton = "".join(part for part in CHECKER.getSkeleton(0, character) if not unicodedata.combining(part)).lower()
    # Names are compared without letter case, and a capital I resembles an l.
    letter = {"i": "l", "rn": "m"}.get(skeleton, skeleton)
    return letter if len(letter) == 1 and "a" <= letter <= "z" else ""


def main() -> None:
    table: dict[str, str] = {}
    for character in map(chr, range(0x21, 0x10000)):
        is_kept = character.isalnum() or character == "|"
        if not is_kept or unicodedata.normalize("NFKD", character) != character:  # Folding replaces the latter.
            continue
        letter = latin_letter(character) or latin_letter(character.upper())
        lower = character.lower()
        # A capital needs its own entry only if it resembles another letter than its lower case does.
        if letter and letter != lower and (lower == character or latin_letter(lower) not in ("", letter)):
            table[letter] = table.get(letter, "") + character
    print(json.dumps(table, ensure_ascii=False, indent=2, sort_keys=True))


if __name__ == "__main__":
    main()
