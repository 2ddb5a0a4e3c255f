"""Scores Pipeline's model 'best' and its peers on public tables. Arguments: the folder of the tables, the app's URL, and its key."""
import json
import sys
import time
import urllib.request
from pathlib import Path

import lightgbm
import pandas as pd
import sklearn
from sklearn import compose, datasets, feature_extraction, impute, linear_model, metrics, model_selection, pipeline, preprocessing

folder, url, key = Path(sys.argv[1]), sys.argv[2].rstrip("/"), sys.argv[3]
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


# A table is its features, its label, its metric, and the columns that the TF-IDF peer is told are text.
def birds():
    rows = pd.read_csv(folder / "birdstrikes.csv", parse_dates=["Flight Date"], keep_default_na=False, na_values=[""])
    damaged = rows.pop("Effect Amount of damage") != "None"
    return rows.drop(columns=["Cost Other", "Cost Repair", "Cost Total $"]), damaged, "auc", []


def films():
    rows = pd.read_json(folder / "movies.json").dropna(subset="Worldwide Gross").drop(columns=["US Gross", "US DVD Sales"])
    rows["Release Date"] = pd.to_datetime(rows["Release Date"], format="%b %d %Y")
    rows["Title"] = rows["Title"].map(str)
    return rows, rows.pop("Worldwide Gross"), "r2", ["Title"]


def visits():
    rows = pd.read_csv(folder / "randhie.csv")
    return rows, rows.pop("mdvis"), "r2", []


def affairs():
    rows = pd.read_csv(folder / "fair.csv")
    return rows, rows.pop("affairs") > 0, "auc", []


def weather():
    rows = pd.read_csv(folder / "seattle-weather.csv", parse_dates=["date"])
    return rows[:-1], rows["temp_max"].shift(-1)[:-1], "r2", []


def states():
    rows = pd.read_csv(folder / "zipcodes.csv").sample(12_000, random_state=0)
    return rows[["latitude", "longitude"]], rows["state"], "accuracy", []


def tumours():
    return *datasets.load_breast_cancer(return_X_y=True, as_frame=True), "auc", []


def quakes():
    rows = pd.DataFrame(quake["properties"] for quake in json.loads((folder / "earthquakes.json").read_text())["features"])
    return rows[["place"]], rows["net"], "accuracy", ["place"]


def spam():
    rows = pd.read_table(folder / "sms.tsv", names=["label", "message"])
    return rows, rows.pop("label") == "spam", "auc", ["message"]


def call(method, path, body=None):
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    headers = {"x-functions-key": key, "content-type": "application/json" if isinstance(body, dict) else "application/octet-stream"}
    with http.open(urllib.request.Request(f"{url}/api/{path}", data, headers, method=method)) as response:
        return json.load(response)


def with_pipeline(name, seed, train, labels, test, metric):
    call("PUT", f"datasets/{name}/files/rows.parquet", train.assign(label=labels).to_parquet(index=False))
    spec = {"kind": "training", "name": name, "data": {"dataset": name, "label": "label"}, "model": "best", "seed": seed}
    job = "jobs/" + call("POST", "jobs", spec)["id"]
    while call("GET", job)["status"].lower() not in ("completed", "failed", "cancelled"):
        time.sleep(0.2)
    kept = next(row[1] for row in call("GET", f"{job}/result")["rows"] if row[-1])
    rows = json.loads(test.to_json(orient="records", date_format="iso"))
    predictions = call("POST", f"models/{name}/predict", {"rows": rows})["predictions"]
    if metric == "auc":
        return kept, [one["probabilities"]["1"] for one in predictions]
    return kept, [one["value" if metric == "r2" else "label"] for one in predictions]


def for_peers(rows):
    """Gives them the parts of dates that Pipeline uses, and strings as categories."""
    rows = rows.copy()
    for column in rows.select_dtypes("datetime"):
        rows[f"{column} month"] = rows[column].dt.month.astype("category")
        rows[f"{column} weekday"] = rows[column].dt.weekday.astype("category")
        rows[column] = rows[column].astype("int64")
    return rows.astype({column: "category" for column in rows.select_dtypes(exclude="number")})


def linear(rows, metric, texts):
    numbers = pipeline.make_pipeline(impute.SimpleImputer(add_indicator=True), preprocessing.StandardScaler())
    encoder = compose.make_column_transformer(
        (numbers, list(rows.select_dtypes("number"))),
        (preprocessing.OneHotEncoder(handle_unknown="ignore"), list(rows.select_dtypes("category").drop(columns=texts))),
        *[(feature_extraction.text.TfidfVectorizer(), text) for text in texts])
    return pipeline.make_pipeline(encoder, linear_model.Ridge() if metric == "r2" else linear_model.LogisticRegression(max_iter=1000))


def measure(table, seed):
    rows, labels, metric, texts = globals()[table]()
    labels = labels.astype(int) if metric == "auc" else labels
    train, test = model_selection.train_test_split(rows.index, test_size=0.25, random_state=seed, shuffle=table != "weather")
    kept, predicted = with_pipeline(f"{table}{seed}", seed, rows.loc[train], labels[train], rows.loc[test], metric)
    score = {"auc": metrics.roc_auc_score, "r2": metrics.r2_score, "accuracy": metrics.accuracy_score}[metric]
    scores = {"Pipeline": score(labels[test], predicted)}

    rows = for_peers(rows)
    trees = lightgbm.LGBMRegressor if metric == "r2" else lightgbm.LGBMClassifier
    peers = {"LightGBM": trees(random_state=seed, n_jobs=1, verbose=-1), "linear": linear(rows, metric, [])}
    if texts:
        peers["TF-IDF"] = linear(rows, metric, texts)
    for name, peer in peers.items():
        peer.fit(rows.loc[train], labels[train])
        scores[name] = score(labels[test], peer.predict_proba(rows.loc[test])[:, 1] if metric == "auc" else peer.predict(rows.loc[test]))
    return {"rows": len(train), "metric": metric, "kept": kept, "scores": scores}


print(f"ready LightGBM {lightgbm.__version__}, scikit-learn {sklearn.__version__}", flush=True)
for line in sys.stdin:
    print("scores", json.dumps(measure(**json.loads(line))), flush=True)
