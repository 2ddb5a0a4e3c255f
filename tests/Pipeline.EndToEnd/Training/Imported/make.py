"""Makes the files in this folder from random data: models, and what their own library predicts for rows.json.

Run `python make.py sklearn` with scikit-learn, skl2onnx and pandas, then `python make.py torch` with PyTorch, onnx and safetensors.
"""
import base64
import json
import pathlib
import sys

import numpy as np

here = pathlib.Path(__file__).parent
random = np.random.default_rng(0)
numbers = random.normal(size=(200, 3)).round(2).astype("float32")
colors = random.choice(["red", "grün", "blue"], 200)
pixels = random.integers(0, 256, (6, 3, 4, 5), dtype="uint8")
target = numbers @ [3, -2, 1] + (colors == "red")
classes = np.digitize(target, [-1, 2])


def save(name, predictions, probabilities=None):
    rows = zip(np.asarray(predictions).tolist(), [None] * 6 if probabilities is None else np.asarray(probabilities).max(1).tolist())
    (here / f"{name}.json").write_text(json.dumps(list(rows)) + "\n")


def sklearn():
    import pandas as pd
    from skl2onnx import to_onnx
    from sklearn import compose, ensemble, impute, linear_model, neural_network, pipeline, preprocessing, svm

    frame = pd.DataFrame(numbers, columns=["a", "b", "c"]).assign(color=colors.astype(object))
    rows = [{**{name: round(float(row[name]), 2) for name in "abc"}, "color": row["color"]} for row in frame[:6].to_dict("records")]
    images = [base64.b64encode(image.transpose(1, 2, 0).tobytes()).decode() for image in pixels]
    (here / "rows.json").write_text(json.dumps([{**row, "image": image} for row, image in zip(rows, images)], indent=1) + "\n")
    encode = compose.make_column_transformer((impute.SimpleImputer(), ["a", "b", "c"]), (preprocessing.OneHotEncoder(), ["color"]))
    for name, model, x, y in [
        ("pipeline", pipeline.make_pipeline(encode, linear_model.LogisticRegression()), frame, np.array(["low", "mid", "high"])[classes]),
        ("forest", ensemble.RandomForestRegressor(3, max_depth=3, random_state=0), numbers, target),
        ("mlp", neural_network.MLPClassifier(4, solver="lbfgs", alpha=3, random_state=0), numbers, classes * 10 + 5),
        ("svm", svm.LinearSVC(), numbers, classes),
    ]:
        model.fit(x, y)
        options = {"zipmap": False} if name == "mlp" else None
        (here / f"{name}.onnx").write_bytes(to_onnx(model, x[:1], options=options, target_opset=17).SerializeToString())
        save(name, model.predict(x[:6]), model.predict_proba(x[:6]) if hasattr(model, "predict_proba") else None)


def torch():
    import torch
    from safetensors.torch import save_file
    from torch import nn

    torch.manual_seed(0)
    x, images = torch.tensor(numbers[:6]), torch.tensor(pixels) / 255
    net = nn.Sequential(nn.Linear(3, 4), nn.Tanh(), nn.Linear(4, 4), nn.Tanh(), nn.Linear(4, 3))
    binary = nn.Sequential(nn.Linear(3, 1), nn.Sigmoid())
    convolution = nn.Sequential(nn.Conv2d(3, 2, 3), nn.Flatten(), nn.Linear(12, 3), nn.Softmax(1))
    with torch.no_grad():
        for name, model, rows, batch, probabilities in [
            ("net", net, x, None, net(x).softmax(1)),
            ("binary", binary, x, 4, torch.cat([1 - binary(x), binary(x)], 1)),
            ("convolution", convolution, images, 1, convolution(images)),
        ]:
            axes = None if batch else {"x": {0: "rows"}}
            torch.onnx.export(model, rows[:batch], here / f"{name}.onnx", input_names=["x"], dynamic_axes=axes, dynamo=False)
            save(name, probabilities.argmax(1), probabilities)
    save_file(net.state_dict(), here / "net.safetensors")


{"sklearn": sklearn, "torch": torch}[sys.argv[1]]()
