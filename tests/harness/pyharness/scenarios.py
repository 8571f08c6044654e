"""Registers a script's scenarios, and runs the one that the command line names.

cmake/scenarios.cmake finds the decorators in the source text, so write each one directly above a top-level function.
"""

import argparse
import contextlib
import inspect
import pathlib
import sys
from collections.abc import Callable

Scenario = Callable[..., None]

_scenarios: dict[str, Scenario] = {}


def scenario(function: Scenario) -> Scenario:
    """Makes the function a test. Its parameters after the first one come from the command line and need annotations."""
    assert function.__name__ not in _scenarios, f"two scenarios are named {function.__name__}: rename one of them"
    _scenarios[function.__name__] = function
    return function


slow_scenario = scenario  # CMake adds the label `slow`, so only ./dev nightly runs the test.
manual_scenario = scenario  # CMake ignores it, so it runs only if a person or a script names it.


def _absolute_path(text: str) -> pathlib.Path:
    return pathlib.Path(text).resolve()


def main(set_up: Callable[[pathlib.Path], contextlib.AbstractContextManager[object]]) -> None:
    """Runs a scenario inside `set_up(BIN_DIR)`, whose value becomes the scenario's first argument."""
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("programs", type=_absolute_path, metavar="BIN_DIR", help="the folder with chasquid and chasqui")
    choices = parser.add_subparsers(dest="scenario", required=True)
    for name, function in _scenarios.items():
        choice = choices.add_parser(name, description=function.__doc__)
        for parameter in list(inspect.signature(function).parameters.values())[1:]:
            convert = _absolute_path if parameter.annotation is pathlib.Path else parameter.annotation
            if parameter.default is parameter.empty:
                choice.add_argument(parameter.name, type=convert)
            else:
                choice.add_argument(parameter.name, type=convert, nargs="?", default=parameter.default)
    arguments = vars(parser.parse_args())
    function = _scenarios[arguments.pop("scenario")]
    with set_up(arguments.pop("programs")) as subject:
        function(subject, **arguments)
