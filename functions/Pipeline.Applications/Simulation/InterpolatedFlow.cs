using System.Globalization;

namespace Pipeline.Simulation.Programs;

/// <summary>A flow from a user's fields. Without a height field, a test case provides the default height and wind.</summary>
internal sealed class InterpolatedFlow : IShallowWaterFlow
{
    private readonly WilliamsonCase _default;
    private readonly GlobalField? _ground;
    private readonly GlobalField? _height;
    private readonly GlobalField? _u;
    private readonly GlobalField? _v;

    /// <exception cref="FormatException">The ground reaches the surface.</exception>
    public InterpolatedFlow(
        Sphere sphere, WilliamsonCase testCase, GlobalField? ground, GlobalField? height, GlobalField? u, GlobalField? v)
    {
        (_default, _ground, _height, _u, _v) = (testCase, ground, height, u, v);
        for (var row = 0; row < sphere.Rows; row++)
        {
            for (var column = 0; column < sphere.Columns; column++)
            {
                var (x, y) = (sphere.Longitude(column), sphere.Latitude(row));
                var depth = Surface(x, y) - Ground(x, y);
                if (depth <= 0)
                {
                    throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                        $"At latitude {double.RadiansToDegrees(y):0.#}, longitude {double.RadiansToDegrees(x):0.#} the ground "
                        + $"({Ground(x, y):0} m) reaches the surface ({Surface(x, y):0} m). Lower 'topography' or raise 'height'."));
                }
                (Level, Speed) = (Math.Max(Level, depth), Math.Max(Speed, double.Hypot(Eastward(x, y), Northward(x, y))));
            }
        }
    }

    public double Speed { get; }

    public double Level { get; }

    public bool IsSteady => false;

    public double Eastward(double longitude, double latitude) =>
        _u?.At(longitude, latitude) ?? (_height is null ? _default.Eastward(longitude, latitude) : 0);

    public double Northward(double longitude, double latitude) =>
        _v?.At(longitude, latitude) ?? (_height is null ? _default.Northward(longitude, latitude) : 0);

    public double Surface(double longitude, double latitude) => _height?.At(longitude, latitude) ?? _default.Surface(longitude, latitude);

    public double Coriolis(double longitude, double latitude) => _default.Coriolis(longitude, latitude);

    public double Ground(double longitude, double latitude) => _ground?.At(longitude, latitude) ?? 0;
}
