using System.Globalization;

namespace Pipeline.Simulation.Programs;

/// <summary>A flow from a user's fields. Without a height field, a test case provides the default height and wind.</summary>
internal sealed class InterpolatedFlow : IShallowWaterFlow
{
    private readonly WilliamsonCase _default;
    private readonly IReadOnlyDictionary<FlowField, GlobalField> _fields;
    private readonly Extremes _extremes;

    /// <exception cref="FormatException">The ground reaches the surface.</exception>
    public InterpolatedFlow(
        Sphere sphere, WilliamsonCase testCase, IReadOnlyDictionary<FlowField, GlobalField> fields, ProgramInputs inputs)
    {
        (_default, _fields) = (testCase, fields);
        _extremes = inputs.Recall<Extremes>("extremes") ?? inputs.Remember("extremes", Scan(sphere));
    }

    public double Speed => _extremes.Speed;

    public double Level => _extremes.Level;

    public bool IsSteady => false;

    /// <summary>The cells of the largest field.</summary>
    public long MaxCells => _fields.Values.Max(one => one.Cells);

    public double Coriolis(double longitude, double latitude) => _default.Coriolis(longitude, latitude);

    public Func<double, double, double> Near(FlowField field, IEnumerable<double> longitudes, IEnumerable<double> latitudes)
    {
        if (_fields.TryGetValue(field, out var given)) return given.Near(longitudes, latitudes);
        return field == FlowField.Ground || _fields.ContainsKey(FlowField.Surface)
            ? (_, _) => 0
            : _default.Near(field, longitudes, latitudes);
    }

    private Extremes Scan(Sphere sphere)
    {
        var (level, speed) = (0.0, 0.0);
        double[] longitudes = [.. Enumerable.Range(0, sphere.Columns).Select(sphere.Longitude)];
        foreach (var band in Enumerable.Range(0, sphere.Rows).Select(sphere.Latitude).Chunk(FieldData.SmallCells / sphere.Columns))
        {
            var (ground, surface) = (Near(FlowField.Ground, longitudes, band), Near(FlowField.Surface, longitudes, band));
            var (u, v) = (Near(FlowField.Eastward, longitudes, band), Near(FlowField.Northward, longitudes, band));
            foreach (var (x, y) in band.SelectMany(_ => longitudes, (y, x) => (x, y)))
            {
                var depth = surface(x, y) - ground(x, y);
                if (depth <= 0)
                {
                    throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                        $"At latitude {double.RadiansToDegrees(y):0.#}, longitude {double.RadiansToDegrees(x):0.#} the ground "
                        + $"({ground(x, y):0} m) reaches the surface ({surface(x, y):0} m). Lower 'topography' or raise 'height'."));
                }
                (level, speed) = (Math.Max(level, depth), Math.Max(speed, double.Hypot(u(x, y), v(x, y))));
            }
        }
        return new Extremes(level, speed);
    }

    private sealed record Extremes(double Level, double Speed);
}
