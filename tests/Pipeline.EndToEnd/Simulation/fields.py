"""Writes fields as xarray and NumPy save them, and checks Pipeline's NetCDF output with xarray."""
import json
import pathlib
import random
import sys
import warnings

try:
    import netCDF4
    import numpy as np
    import xarray as xr
except ImportError:
    sys.exit(3)

action, folder = sys.argv[1], pathlib.Path(sys.argv[2])
y, x = np.arange(6) * 0.5 + 10, np.arange(9) * 0.25 - 1
values = 280 + np.arange(54.0).reshape(6, 9) ** 2 / 4
plate = xr.DataArray(values, {"y": ("y", y, {"units": "m"}), "x": ("x", x, {"units": "m"})}, name="t", attrs={"units": "K"})
latitude, longitude = np.linspace(90, -90, 73), np.arange(-180, 180, 2.5)


def surface(lat, lon):
    return 5000 + 100 * np.sin(np.radians(lat)) + 50 * np.cos(np.radians(lat)) * np.sin(np.radians(lon))


def write():
    series = xr.concat([plate * 0, plate, plate * 2], "time").assign_attrs(units="K").to_dataset().assign(other=plate)
    packed = {"t": {"dtype": "int16", "scale_factor": 0.25, "add_offset": 100.0, "_FillValue": -32767}}
    for name in ["NETCDF3_CLASSIC", "NETCDF3_64BIT", "NETCDF3_64BIT_DATA", "NETCDF4_CLASSIC", "NETCDF4"]:
        plate.to_netcdf(folder / f"plain-{name}.nc", format=name, engine="netcdf4")
        series.to_netcdf(folder / f"series-{name}.nc", format=name, engine="netcdf4", encoding=packed, unlimited_dims=["time"])
    plate.to_netcdf(folder / "plain-zlib.nc", encoding={"t": {"zlib": True, "chunksizes": (4, 4), "dtype": "float32"}})
    plate.T.isel(y=slice(None, None, -1)).to_netcdf(folder / "plain-turned.nc")
    levels = xr.concat([plate * 0, plate * 2, plate], "level")
    xr.concat([levels * 3, levels], "time").to_netcdf(folder / "levels.nc")
    np.save(folder / "plain-c.npy", values)
    np.save(folder / "plain-fortran.npy", np.asfortranarray(values).astype(">f4"))
    plate.to_dataframe().sample(frac=1, random_state=0).to_csv(folder / "plate.csv")
    plate.where(plate.x != 0).to_netcdf(folder / "masked.nc", encoding=packed)
    xr.DataArray(surface(latitude[:, None], longitude), {"lat": latitude, "lon": longitude}, name="z").to_netcdf(folder / "globe.nc")


def check():
    results = sorted(folder.glob("result-*"))
    assert len(results) == 16, results
    for path in results:
        with xr.open_dataset(path) as result:
            assert result.attrs["Conventions"] == "CF-1.8" and result.u.dims == ("time", "y", "x")
            assert result.step.values.tolist() == [0, 1] and result.time.units == "s", path
            np.testing.assert_array_equal(result.u[0], values, str(path))
            dy, dx = (0.1, 0.1) if ".npy" in path.name else (0.5, 0.25)
            u = np.pad(values, 1, constant_values=280)
            change = np.diff(u, 2, 0)[:, 1:-1] / dy**2 + np.diff(u, 2, 1)[1:-1] / dx**2
            np.testing.assert_allclose(result.u[1], values + result.time.item(1) * change, err_msg=str(path))
            if ".npy" not in path.name:
                np.testing.assert_allclose([*result.y.values, *result.x.values], [*y, *x], atol=1e-12)
            if path.name.startswith(("result-plain-N", "result-series")):
                assert (result.u.units, result.x.units) == ("K", "m"), path
    with xr.open_dataset(folder / "flow.nc") as flow:
        assert (flow.latitude.units, flow.longitude.units, flow.u.units) == ("degrees_north", "degrees_east", "m s-1")
        assert (flow.u.dims, flow.v.dims) == (("time", "latitude", "longitude_edge"), ("time", "latitude_edge", "longitude"))
        np.testing.assert_allclose(flow.longitude_edge, flow.longitude.values - 180 / flow.longitude.size, atol=1e-9)
        np.testing.assert_allclose(flow.latitude_edge, np.linspace(-90, 90, flow.latitude.size, endpoint=False), atol=1e-9)
        np.testing.assert_allclose(flow.height[0], surface(flow.latitude, flow.longitude), atol=0.05)


def random_file(path, rng):
    """Writes a variable with random conventions, and returns the indices of a field in it."""
    version = rng.choice(["NETCDF3_CLASSIC", "NETCDF3_64BIT_DATA", "NETCDF4", "NETCDF4"])
    kind = np.dtype(rng.choice(["i1", "i2", "i4", "f4", "f8"] + ([] if "CLASSIC" in version else ["u1", "u2", "u4"])))
    names = ["row", "column"]
    for extra in rng.sample(["time", "level"], rng.randint(0, 2)):
        names.insert(rng.randint(0, len(names)), extra)
    shape = [{"row": 3, "column": 4}.get(name, 2) for name in names]
    pool = np.array([rng.randint(0 if kind.kind == "u" else -100, 100) for _ in range(12)], kind)
    with netCDF4.Dataset(path, "w", format=version) as file:
        for name, length in zip(names, shape):
            file.createDimension(name, None if name == names[0] and rng.random() < 0.3 else length)
        fill = rng.choice([None, None, pool[0]] + ([False] if version == "NETCDF4" else []))
        variable = file.createVariable("t", kind, names, fill_value=fill)
        variable.set_auto_maskandscale(False)
        cells = [rng.choice(pool) if rng.random() < 0.98 else netCDF4.default_fillvals[kind.str[1:]] for _ in range(np.prod(shape))]
        variable[:] = np.array(cells, kind).reshape(shape)
        options = {"_Unsigned": "true", "scale_factor": 0.25, "add_offset": 300.0, "missing_value": np.array([101, pool[1]], kind),
                   "valid_min": np.sort(pool)[1], "valid_max": np.sort(pool)[-2],
                   "valid_range": np.array([0.5, 1.5]) if kind.kind != "f" and rng.random() < 0.5 else np.sort(pool)[[1, -1]]}
        variable.setncatts({name: value for name, value in options.items() if rng.random() < (0.5 if name[0] in "_sa" else 0.15)})
    return {name: rng.randrange(2) for name in names if name in ("time", "level")}


def conventions():
    """Writes random files, and the field that the netCDF4 library reads from each: null where it masks a cell."""
    warnings.simplefilter("ignore")
    rng, cases = random.Random(1), []
    for number in range(400):
        path = folder / f"{number}.nc"
        indices = random_file(path, rng)
        with netCDF4.Dataset(path) as file:
            try:
                field = file["t"][tuple(indices.get(name, slice(None)) for name in file["t"].dimensions)]
            except (TypeError, OverflowError):  # The library cannot give some masked unsigned arrays a fill value.
                continue
        cases.append({"file": path.name, "indices": indices, "values": field.astype("f8").flatten().tolist()})
    (folder / "cases.json").write_text(json.dumps(cases))


{"write": write, "check": check, "conventions": conventions}[action]()
