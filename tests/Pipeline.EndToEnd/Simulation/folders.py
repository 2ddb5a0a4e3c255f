"""Writes folders of NetCDF files that are cut at random, and queries with the results that xarray has for them."""

import itertools
import json
import random
import sys
import warnings
from pathlib import Path
from typing import Any

try:
    import netCDF4
    import numpy as np
    import xarray as xr
except ImportError:
    sys.exit(3)

CALENDARS = ["standard", "proleptic_gregorian", "noleap", "360_day", "all_leap", "julian"]
SHAPES = {
    "pr": ("time", "lat", "lon"),
    "tas": ("time", "lon", "lat"),
    "ta": ("time", "level", "lat", "lon"),
    "index": ("time",),
    "area": ("lat", "lon"),
}
AGGREGATES = {"sum": "sum", "avg": "mean", "min": "min", "max": "max", "count": "count"}


def member(names: list[str], coordinates: dict[str, Any], rng: random.Random) -> xr.Dataset:
    numbers = np.random.default_rng(rng.getrandbits(32))
    data = xr.Dataset(coords=coordinates)
    for name in names:
        values = numbers.integers(0, 100, [data.sizes[dimension] for dimension in SHAPES[name]]).astype("f8")
        data[name] = SHAPES[name], np.where(numbers.random(values.shape) < 0.1, np.nan, values)
    return data


def save(data: xr.Dataset, groups: list[list[str]], folder: Path, run: str, rng: random.Random) -> None:
    """Each group of variables has its own files, its own cuts along time, and in each file its own origin of time."""
    for names in groups:
        steps = data.sizes["time"]
        cuts = [0, *sorted(rng.sample(range(1, steps), rng.randint(0, 2))), steps] if names != ["area"] else [0, steps]
        for start, end in itertools.pairwise(cuts):
            part = data.isel(time=slice(start, end))[names]
            options: Any = {"format": rng.choice(["NETCDF4", "NETCDF3_64BIT"]), "encoding": {names[0]: {"dtype": rng.choice(["f4", "f8"])}}}
            part.to_netcdf(folder / f"{names[0]}_{run}_{2000 + start}-{2000 + end}.nc", **options)


def question(data: xr.Dataset, rng: random.Random) -> tuple[str, list[list[float | None]]]:
    names = [str(name) for name in data.data_vars]
    first, second = rng.choice(names), rng.choice(names)
    sql, values = rng.choice([(first, data[first]), (first, data[first]), (f"{first} * {second}", data[first] * data[second])])
    conditions = ["true"]
    if rng.random() < 0.4:
        other = rng.choice(names)
        conditions.append(f"{other} > 30")
        values = values.where(data[other] > 30)
    if "time" in values.dims and rng.random() < 0.5:
        low, high = sorted(rng.choices(list(data.time.values), k=2))
        day = "%Y-%m-%d"
        between = f"time between '{low.strftime(day)}' and '{high.strftime(day)}'", (data.time >= low) & (data.time <= high)
        condition, kept = rng.choice([between, (f"time = '{low.strftime(day)}'", data.time == low)])
        conditions.append(condition)
        values = values.isel(time=kept.values)
    aggregate = rng.choice(list(AGGREGATES))
    parts = [(form.format(part), f"time.{part}") for part in ("year", "month", "day") for form in ("{}", "{}(time)")]
    key, grouper = rng.choice([("0", None), *(parts if "time" in values.dims else []), *([("lat", "lat")] if "lat" in values.dims else [])])
    groups = [(0, values)] if grouper is None else sorted(values.groupby(grouper), key=lambda group: group[0])
    rows: list[list[float | None]] = [
        [float(label), float(getattr(group, AGGREGATES[aggregate])())] for label, group in groups if group.count() > 0
    ]
    select = f"select ({key})::double, {aggregate}({sql})::double from FOLDER where {' and '.join(conditions)}"
    return f"{select} group by 1 having count({sql}) > 0 order by 1", rows


def collection(folder: Path, rng: random.Random) -> list[dict[str, Any]]:
    folder.mkdir()
    start, step = rng.choice(["2047-12-20", "2048-02-25", "0049-02-25"]), rng.choice(["1D", "1D", "17D"])
    time = xr.date_range(start, periods=rng.randint(4, 30), freq=step, calendar=rng.choice(CALENDARS), use_cftime=True)
    coordinates = {"time": time, "level": [850, 500], "lat": [50.5, 10.0, -3.25], "lon": [0.0, 120.0]}
    names = [rng.choice(["pr", "ta"]), *rng.sample(["tas", "index", "area"], rng.randint(0, 3))]
    groups = rng.choice([[names], [[name] for name in names], [names[:2], *([name] for name in names[2:])]])
    runs = [member(names, coordinates, rng) for _ in range(rng.choice([1, 1, 2, 3]))]
    for number, run in enumerate(runs):
        save(run, groups, folder, f"r{number}i1p1", rng)
    coder = xr.coders.CFDatetimeCoder(use_cftime=True)
    # As open_mfdataset combines them, which needs dask.
    read: list[Any] = [
        xr.combine_by_coords([xr.load_dataset(path, decode_times=coder) for path in folder.glob(f"*_r{number}i1p1_*")], data_vars="minimal")
        for number in range(len(runs))
    ]
    data = xr.concat(read, "member", data_vars="all").astype("f8")
    questions = [question(data, rng) for _ in range(5)]
    return [{"sql": sql.replace("FOLDER", f"'lake:{folder.name}'"), "rows": rows} for sql, rows in questions]


def awkward(folder: Path) -> None:
    """Files for the tests of single rules."""

    def grid(name: str, days: Any, lat: Any = (1.0, 2.0), calendar: str = "standard") -> xr.Dataset:
        time = xr.Variable("time", np.array(days, "f8"), {"units": "days since 2050-01-01", "calendar": calendar})
        cells = xr.Variable(("time", "lat"), np.ones((len(time), 2)), {"units": "K", "long_name": "Heat"})
        return xr.Dataset({name: cells}, {"time": time, "lat": list(lat)})

    files = {
        "grids/pr": grid("pr", [0, 1]),
        "grids/tas": grid("tas", [0, 1], (1.5, 2.5)),
        "units/a": grid("tas", [0, 1]),
        "units/b": grid("tas", [2, 3]).pipe(lambda cells: cells.assign(tas=cells.tas.assign_attrs(units="degC"))),
        "noon/pr": grid("pr", [0, 1]),
        "noon/tas": grid("tas", [0.5, 1.5]),
        "twice/pr_2050": grid("pr", [0, 1]),
        "twice/pr_2051": grid("pr", [1, 2]),
        "rates/day": grid("tas", range(60)),
        "rates/month": grid("tas", [15.5, 45.5]),
        **{f"floats/p{i}": xr.Dataset({"temp": (("n", "depth"), [[1.0, i]]), "ok": ("n", [1]), "y": ("n", [i // 2])}) for i in range(3)},
        **{f"sites/{site}": grid("tas", [0, 1]).assign(height=height) for site, height in {"a": 2, "b": 2, "c": 9}.items()},
        **{f"masked/tas_{2050 + day}": grid("tas", [day]).assign(mask=("lat", [1, 1])) for day in range(2)},
        "longer/pr": grid("pr", [0, 1, 2]),
        "longer/tas": grid("tas", [1, 2, 3, 4]),
        "unpaired/pr_a": grid("pr", [0]),
        "unpaired/pr_b": grid("pr", [0]),
        "unpaired/tas_a": grid("tas", [0]),
        "models/a": grid("tas", range(360), calendar="360_day"),
        "models/b": grid("tas", range(365), calendar="noleap"),
        "extras/one": grid("tas", [0]).assign(pole=0),
        "extras/two": grid("tas", [0]).assign(lambert=0),
        "round/a": grid("tas", [255331.91666666666], calendar="noleap"),
        "late/a": grid("tas", [0, 1e12]),
        "cases/a": grid("precip", [0]).assign(PRECIP=("lat", [5, 6])),
        "helper/pr": grid("pr", [0, 1]).assign(vectors=(("time", "lat", "three"), np.ones((2, 2, 3)))),
        "helper/tas": grid("tas", [0, 1]).assign(vectors=(("time", "lat", "three"), np.ones((2, 2, 3)))),
    }
    for name, data in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        data.to_netcdf(folder / f"{name}.nc")
    grid("tas", [0, 1]).to_netcdf(folder / "groups.nc")
    xr.Dataset({"tas": (("lat", "x"), np.full((2, 3), 2.0))}).to_netcdf(folder / "groups.nc", mode="a", group="forecast")
    for version in "NETCDF3_CLASSIC", "NETCDF4":
        with netCDF4.Dataset(folder / f"{version}.cdf", "w", format=version) as file:
            for dimension, length in ("time", 3), ("nv", 2), ("letters", 2):
                file.createDimension(dimension, length)
            time = file.createVariable("time", "f8", ("time",))
            time.setncatts({"units": "days since 2000-01-01", "bounds": "edges"})
            time[:] = [1, 2, 3]
            file.createVariable("edges", "f8", ("time", "nv"))[:] = [[0, 1], [1, 2], [2, 3]]
            file.createVariable("flag", "S1", ("time",))[:] = np.array(list("GBG"), "S1")
            file.createVariable("code", "S1", ("time", "letters"))[:] = np.array([list("ab"), list("cd"), list("ef")], "S1")


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    root = Path(sys.argv[1])
    if len(sys.argv) == 2:
        awkward(root)
    else:
        generator = random.Random(sys.argv[2])
        cases = [case for number in range(int(sys.argv[3])) for case in collection(root / f"c{number}", generator)]
        (root / "queries.json").write_text(json.dumps(cases))
