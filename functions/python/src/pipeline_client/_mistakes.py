"""Finds common mistakes in a function before it is sent."""

import contextlib
import dis
import inspect
import itertools
import random
import sys
from collections.abc import Callable
from types import FunctionType


def check_signature(function: Callable[..., object]) -> None:
    """Raises TypeError for the forms that only Spark or Ray take."""
    if isinstance(function, type) and any("__call__" in vars(base) for base in function.__mro__):
        raise TypeError(f"function is a class. Pass an instance, such as {function.__name__}(), of which each task gets a copy.")
    if not isinstance(function, FunctionType):
        return
    try:
        inspect.signature(function, follow_wrapped=False).bind(None)
    except TypeError:
        raise TypeError("function must take one argument. Unlike Spark's (key, pdf), it finds a group's key in the rows.") from None


def returns_nothing(function: object) -> bool:
    """Whether its code can only return None."""
    if not isinstance(function, FunctionType) or inspect.isgeneratorfunction(function):
        return False
    steps = itertools.pairwise(dis.get_instructions(function))
    returns = [_returns_none(before, step) for before, step in steps if step.opname.startswith("RETURN_")]
    return bool(returns) and all(returns)


def find_random_generators(function: FunctionType) -> set[str]:
    """Returns the variables outside a function that it draws random numbers from."""
    numpy = sys.modules.get("numpy.random")
    kinds = (random.Random, numpy.Generator, numpy.RandomState) if numpy else (random.Random,)
    with contextlib.suppress(ValueError):  # A variable is not assigned yet.
        found = inspect.getclosurevars(function)
        variables = {**found.globals, **found.nonlocals}
        return {name for name, value in variables.items() if isinstance(_owner(value), kinds)}
    return set()


def _owner(value: object) -> object:
    return value.__self__ if inspect.ismethod(value) or inspect.isbuiltin(value) else value


def _returns_none(before: dis.Instruction, step: dis.Instruction) -> bool:
    if step.opname == "RETURN_CONST":
        return step.argval is None
    return before.opname == "LOAD_CONST" and before.argval is None and not step.is_jump_target
