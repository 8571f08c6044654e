"""The harness of the Python tests and benchmarks.

Each folder that uses this package has a symbolic link to it. Python and mypy search the folder of a script, so the
script runs from any working directory without further setup.
"""

import pathlib

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]
