"""Writes random NetCDF files, and compares the tables that Pipeline makes of NetCDF with what xarray reads."""

import random
import sys
import warnings
from pathlib import Path
from typing import Any

try:
    import netCDF4
    import numpy as np
    import pandas as pd
    import xarray as xr
except ImportError:
    sys.exit(3)

TIMES = [
    ("hours since 1900-01-01 00:00:00.0", "gregorian", 1_000_000),
    ("seconds since 1970-01-01", "proleptic_gregorian", 1_700_000_000),
    ("hours since 0001-1-1 00:00:0.0", "standard", 17_500_000),
    ("minutes since 2020-02-28T12:30:00+02:00", "standard", -3_000),
    ("days since 1850-01-01", "noleap", 60_000),
    ("days since 1950-12-30", "360_day", 20),
    ("days since 1950-01-01 06:00", "all_leap", 20),
    ("days since 1899-12-01", "julian", 50),
]


def add_variable(file: Any, name: str, dimensions: list[str], rng: random.Random) -> None:
    wide = [] if "CLASSIC" in file.data_model else ["u1", "u2", "u4", "i8"]
    kind = np.dtype(rng.choice(["i1", "i2", "i4", "f4", "f8", *wide]))
    pool = np.array([rng.randint(0 if kind.kind == "u" else -100, 100) for _ in range(8)], kind)
    shape = [len(file.dimensions[dimension]) for dimension in dimensions]
    chunks = [rng.randint(1, length) for length in shape] if "NETCDF4" in file.data_model and shape else None
    variable = file.createVariable(name, kind, dimensions, fill_value=rng.choice([None, pool[0]]), zlib=bool(chunks), chunksizes=chunks)
    variable.set_auto_maskandscale(False)
    variable[...] = np.array(rng.choices(list(pool), k=int(np.prod(shape))), kind).reshape(shape)
    precision = rng.choice([np.float32, np.float64])
    options = {"scale_factor": precision(0.013), "add_offset": precision(273.15), "missing_value": pool[1], "valid_max": pool[2]}
    # xarray rounds to single precision before it masks, so it also loses the valid neighbours of a fill value near 2**32.
    if kind.kind == "i" and kind.itemsize < np.dtype(precision).itemsize:
        options["_Unsigned"] = "true"
    variable.setncatts({key: value for key, value in options.items() if rng.random() < 0.4})


def write_random(path: Path, rng: random.Random) -> None:
    version: Any = rng.choice(["NETCDF3_CLASSIC", "NETCDF3_64BIT_DATA", "NETCDF4_CLASSIC", "NETCDF4"])
    with netCDF4.Dataset(path, "w", format=version) as file:
        for name, length in ("time", rng.choice([None, 3])), ("lat", 2), ("station", 4):
            file.createDimension(name, length)
        units, calendar, first = rng.choice(TIMES)
        time = file.createVariable("time", rng.choice(["i4", "f8"]), ["time"])
        time.setncatts({"units": units, "calendar": calendar})
        time[:] = first + np.array([0, 39.25, 40.5]) * rng.choice([1, 1, 17])
        file.createVariable("lat", "f4", ["lat"])[:] = [45.1, -3]
        if version == "NETCDF4":
            file.createVariable("label", str, ["station"])[:] = np.array(["a", "Zürich", "", "0001"], object)
        add_variable(file, "main", ["time", *rng.sample(["lat", "station"], 2)], rng)
        add_variable(file, "other", rng.sample(["lat", "station"], rng.randint(0, 2)), rng)


def write(folder: Path, seed: str, count: str) -> None:
    rng = random.Random(seed)
    for number in range(int(count)):
        write_random(folder / f"{number}.nc", rng)


def series(folder: Path) -> None:
    """Two files of several slabs each, whose values count their cells."""
    for year, version in (2020, "NETCDF4"), (2021, "NETCDF3_64BIT"):
        days = pd.date_range(f"{year}-01-01", periods=8)
        cells: np.ndarray = np.arange(8 * 400 * 500, dtype="f4").reshape(8, 400, 500)
        data = xr.Dataset({"t": (("time", "y", "x"), cells), "depth": ("level", [1, 2])}, {"time": days})
        options: Any = {"format": version, "encoding": {"t": {"zlib": True, "chunksizes": (2, 150, 500)}} if year == 2020 else {}}
        data.to_netcdf(folder / f"{year}.nc", **options)


def pair(folder: Path) -> None:
    """Two variables of several slabs in files of their own, with different chunks and cuts."""
    cells: np.ndarray = np.arange(8 * 400 * 500, dtype="f4").reshape(8, 400, 500)
    time = pd.date_range("2020-01-01", periods=8)
    data = xr.Dataset({"a": (("time", "y", "x"), cells), "b": (("time", "x", "y"), -cells.transpose(0, 2, 1))}, {"time": time})
    data[["a"]].to_netcdf(folder / "a.nc", encoding={"a": {"zlib": True, "chunksizes": (2, 150, 500)}})
    for name, days in ("b_2020-01-01", slice(3)), ("b_2020-01-04", slice(3, None)):
        data[["b"]].isel(time=days).to_netcdf(folder / f"{name}.nc", format="NETCDF3_64BIT")


def check(folder: Path) -> None:
    for path in folder.glob("*.nc"):
        with xr.open_dataset(path) as data:
            expected = data.to_dataframe(dim_order=list(data.main.dims)).reset_index()
        actual = pd.read_parquet(path.with_suffix(".parquet"))
        assert sorted(actual.columns) == sorted(expected.columns), path
        if expected.time.dtype.kind == "M":
            # xarray scales floating-point times to nanoseconds, which turns 0.25 s into 0.249999872 s.
            expected["time"] = expected.time.dt.round("us")
        last = actual.time.iloc[-1]
        assert len(pd.read_parquet(path.with_suffix(".parquet"), filters=[("time", "=", last)])) == (actual.time == last).sum(), path
        assert list(map(str, actual.time)) == list(map(str, expected.time)), (path, actual.time, expected.time)
        for name in expected.columns.drop("time"):
            np.testing.assert_array_equal(actual[name], expected[name], f"{path}: {name}")


def ensemble(folder: Path) -> None:
    """The sample's mean and spread, from each run's own NetCDF file."""
    runs = xr.concat([xr.load_dataset(path).height for path in folder.rglob("fields.nc")], "run")
    actual = pd.read_parquet(folder / "forecast.parquet").set_index(["time", "latitude", "longitude"]).to_xarray()
    assert runs.sizes["run"] == 5
    assert runs.isel(time=-1).std("run").min() > 0
    np.testing.assert_allclose(actual["mean"], runs.mean("run"), rtol=1e-14)
    np.testing.assert_allclose(actual["spread"], runs.std("run", ddof=1), atol=1e-10)
    start = xr.load_dataset(next(folder.rglob("era5-like.nc"))).z.sel(pressure_level=500) / 9.80665
    means = [field.weighted(np.cos(np.radians(field.latitude))).mean() for field in (runs.isel(time=-1), start)]
    np.testing.assert_allclose(means[0], means[1], rtol=1e-4)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    actions: dict[str, Any] = {"write": write, "series": series, "pair": pair, "check": check, "ensemble": ensemble}
    actions[sys.argv[1]](Path(sys.argv[2]), *sys.argv[3:])
