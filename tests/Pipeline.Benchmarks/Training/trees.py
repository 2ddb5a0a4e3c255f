"""Writes a table with as many rows as the argument says. Then times LightGBM from its files to a saved model, for each request."""
import json
import os
import sys
import time

import lightgbm
import numpy as np
import pandas as pd

random = np.random.default_rng(1)
count = int(sys.argv[1])
x = random.normal(size=(16, count))
kinds = [random.integers(size, size=count) for size in (3, 10, 30, 100)]
odds = x[0] * x[1] + np.sin(2 * x[2]) + np.abs(x[3]) + 0.3 * x[4:10].sum(axis=0) + np.sin(kinds[2]) + (kinds[0] == 1) * x[10] - 2
x[4, random.random(count) < 0.1] = np.nan
table = pd.DataFrame({f"x{i}": values for i, values in enumerate(x)} | {f"c{i}": "k" + kind.astype(str) for i, kind in enumerate(kinds)})
table["label"] = (random.logistic(size=count) < odds).astype(int)
os.mkdir("rows")
for first in range(0, count, 250_000):
    table[first:first + 250_000].to_parquet(f"rows/{first}.parquet", index=False)

# The settings that Pipeline chooses for this table.
SETTINGS = {
    "objective": "binary", "learning_rate": 0.1, "lambda_l2": 1, "feature_fraction_bynode": 0.8, "bagging_fraction": 0.8,
    "bagging_freq": 1, "num_threads": os.cpu_count(), "verbosity": -1,
}

print("ready", lightgbm.__version__, flush=True)
for line in sys.stdin:
    started = time.perf_counter()
    rows = pd.read_parquet("rows", read_dictionary=["c0", "c1", "c2", "c3"])
    labels = rows.pop("label")
    split = count * 9 // 10
    training = lightgbm.Dataset(rows[:split], labels[:split])
    model = lightgbm.train(SETTINGS, training, json.loads(line)["rounds"], [training.create_valid(rows[split:], labels[split:])])
    model.save_model("model.txt")
    print("seconds", time.perf_counter() - started, flush=True)
