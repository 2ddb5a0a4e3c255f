"""Writes fields as xarray and NumPy save them, and checks Pipeline's NetCDF output with xarray."""
import pathlib
import sys

try:
    import netCDF4  # noqa: F401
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
    np.save(folder / "plain-c.npy", values)
    np.save(folder / "plain-fortran.npy", np.asfortranarray(values).astype(">f4"))
    plate.to_dataframe().sample(frac=1, random_state=0).to_csv(folder / "plate.csv")
    plate.where(plate.x != 0).to_netcdf(folder / "masked.nc", encoding=packed)
    xr.DataArray(surface(latitude[:, None], longitude), {"lat": latitude, "lon": longitude}, name="z").to_netcdf(folder / "globe.nc")


def check():
    results = sorted(folder.glob("result-*"))
    assert len(results) == 15, results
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
        np.testing.assert_allclose(flow.height[0], surface(flow.latitude, flow.longitude), atol=0.05)


{"write": write, "check": check}[action]()
