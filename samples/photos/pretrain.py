"""Pretrains torchvision's ResNet-18 on drawn stars and triangles of 64 x 64 pixels. It stands in for weights from ImageNet.

Usage: python pretrain.py resnet18.safetensors
"""

import math
import random
import sys

import torch
from draw import draw, star
from safetensors.torch import save_file
from torchvision import models

STEPS, BATCH = 80, 32
SHAPES = [star(3, 0.5, turn * math.pi / 2) for turn in range(4)] + [star(4, 0.3), star(5, 0.4), star(4, 0.7), star(12, 1)]


def main(path: str) -> None:
    torch.manual_seed(1)
    chance = random.Random(1)
    prepare = models.ResNet18_Weights.DEFAULT.transforms(crop_size=64, resize_size=73)
    model = models.resnet18(num_classes=len(SHAPES))
    optimizer = torch.optim.Adam(model.parameters())
    for _ in range(STEPS):
        labels = torch.randint(len(SHAPES), (BATCH,))
        images = torch.stack([prepare(draw(SHAPES[label], 128, chance)) for label in labels])
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(model(images), labels).backward()
        optimizer.step()
    save_file(model.state_dict(), path)


if __name__ == "__main__":
    main(sys.argv[1])
