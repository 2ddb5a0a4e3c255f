"""Saves one state_dict in the ways that people have it, beside its values in order. Exits with 3 if PyTorch is missing."""

import argparse
import os
import sys
from collections import OrderedDict
from pathlib import Path

try:
    import numpy as np
    import torch
except ImportError:
    sys.exit(3)


class Effect:
    """Makes a folder when Python unpickles it."""

    def __reduce__(self) -> tuple[object, ...]:
        return os.mkdir, (str(folder / "ran"),)


folder = Path(sys.argv[1])
torch.manual_seed(1)
net = torch.nn.Sequential(OrderedDict(conv1=torch.nn.Conv2d(3, 4, 3), bn1=torch.nn.BatchNorm2d(4), fc=torch.nn.Linear(4, 2)))
# Halves hold these values exactly.
net.half().float()
state = net.state_dict()
(folder / "values").write_bytes(b"".join(state[name].float().numpy().tobytes() for name in sorted(state)))
torch.save(state, folder / "zip.pth")
torch.save(state, folder / "plain.pth", _use_new_zipfile_serialization=False)
torch.save(torch.nn.DataParallel(net).state_dict(), folder / "parallel.pth")
torch.save({"epoch": 3, "args": argparse.Namespace(rate=0.1), "best": np.float64(0.9), "state_dict": state}, folder / "checkpoint.pth")
torch.save({"effect": Effect(), "state_dict": state}, folder / "effect.bad")
torch.save(net, folder / "whole.bad")
(folder / "cut.bad").write_bytes((folder / "plain.pth").read_bytes()[:-8])
torch.save(net.to(memory_format=torch.channels_last).half().state_dict(), folder / "strided.pth")
