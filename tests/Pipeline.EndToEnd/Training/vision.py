"""Makes weights for one of torchvision's networks, or checks what Pipeline has made of them. Exits with 3 if a package is missing."""

import csv
import sys
from pathlib import Path

try:
    import onnxruntime
    import torch
    from PIL import Image
    from safetensors.torch import load_file, save_file
    from torchvision import models
except ImportError:
    sys.exit(3)

SIDE, COUNT, TOLERANCE = 64, 12, 1e-4


def normalized(pixels: torch.Tensor) -> torch.Tensor:
    steps = models.ResNet18_Weights.DEFAULT.transforms()
    return ((pixels / 255 - torch.tensor(steps.mean)) / torch.tensor(steps.std)).permute(0, 3, 1, 2)


def make(folder: Path, name: str, pixels: torch.Tensor) -> None:
    for number, image in enumerate(pixels):
        path = folder / "photos" / "ab"[number % 2] / f"{number}.png"
        path.parent.mkdir(parents=True, exist_ok=True)
        # With this border, the crop is the image itself.
        framed = Image.new("RGB", (73, 73))
        framed.paste(Image.fromarray(image.numpy()), (4, 4))
        framed.save(path)
    model = models.get_model(name)
    for norm in (module for module in model.modules() if isinstance(module, torch.nn.BatchNorm2d)):
        norm.momentum = 1
        torch.nn.init.uniform_(norm.weight, 0.2, 0.8)
        torch.nn.init.uniform_(norm.bias, 0, 0.4)
    model(normalized(pixels))
    save_file(model.state_dict(), folder / "start.safetensors")


def columns(path: Path, prefix: str) -> torch.Tensor:
    with path.open(encoding="utf-8-sig") as file:
        rows = sorted(csv.DictReader(file), key=lambda row: int(Path(row["file"]).stem))
    return torch.tensor([[float(value) for column, value in row.items() if column.startswith(prefix)] for row in rows])


def check(folder: Path, name: str, pixels: torch.Tensor) -> None:
    stored = folder / ".pipeline/store/models/photos/1"
    start, trained = load_file(folder / "start.safetensors"), load_file(next(stored.glob("*.safetensors")))
    model = models.get_model(name, num_classes=2).eval()
    model.load_state_dict(trained)
    # One step of Adam moves each weight by about the learning rate, but for the frozen first layer.
    moved = [(weight - start[key]).abs().max().item() for key, weight in list(model.named_parameters())[:-2]]
    assert moved[0] == 0
    assert 1e-4 < max(moved) < 1e-3, moved
    features: list[torch.Tensor] = []
    list(model.modules())[-1].register_forward_pre_hook(lambda _, inputs: features.append(inputs[0]))
    probabilities = model(normalized(pixels)).softmax(1)
    exported = onnxruntime.InferenceSession(stored / "model.onnx").run(["probabilities"], {"image": pixels.numpy()})[0]
    assert features[0].std(0).mean() > 100 * TOLERANCE
    for ours, theirs in (
        (columns(folder / "features.csv", "feature_"), features[0]),
        (columns(folder / "scores.csv", "probability_"), probabilities),
        (torch.tensor(exported), probabilities),
    ):
        torch.testing.assert_close(ours, theirs, atol=TOLERANCE, rtol=0)


if __name__ == "__main__":
    torch.set_num_threads(1)
    torch.set_grad_enabled(False)
    torch.manual_seed(int(sys.argv[4]))
    noise = torch.randint(256, (COUNT, SIDE, SIDE, 3), dtype=torch.uint8)
    {"make": make, "check": check}[sys.argv[1]](Path(sys.argv[2]), sys.argv[3], noise)
