namespace Pipeline.Simulation.Programs;

/// <summary>
/// A smooth random stream function, with its winds and the height that balances them geostrophically. Noise on the height alone leaves as
/// gravity waves, whereas this vorticity stays in the flow, whose shear can amplify it.
/// </summary>
/// <remarks>The stream function is a sum of plane waves in space with normal wave vectors, so its correlation is Gaussian.</remarks>
internal sealed class BalancedNoise
{
    private const int Waves = 128;

    private readonly (double X, double Y, double Z, double Phase)[] _waves = new (double, double, double, double)[Waves];
    private readonly double _amplitude;

    /// <param name="metres">The standard deviation of the height at 45 degrees of latitude.</param>
    /// <param name="length">The correlation length in metres.</param>
    /// <param name="seed">The seed.</param>
    public BalancedNoise(double metres, double length, ulong seed)
    {
        var scale = Sphere.Radius / length;
        for (var i = 0; i < Waves; i++)
        {
            var (x, y) = Philox.Normals(seed, (ulong)(3 * i));
            var (z, _) = Philox.Normals(seed, (ulong)((3 * i) + 1));
            var (cos, sin) = Philox.Normals(seed, (ulong)((3 * i) + 2));
            _waves[i] = (scale * x, scale * y, scale * z, Math.Atan2(sin, cos));
        }

        _amplitude = metres * Sphere.Gravity / Coriolis(Math.PI / 4) * Math.Sqrt(2.0 / Waves);
    }

    /// <summary>What is added to a field at a point.</summary>
    public double At(FlowField field, double longitude, double latitude)
    {
        var (sinLon, cosLon) = Math.SinCos(longitude);
        var (sinLat, cosLat) = Math.SinCos(latitude);
        var sum = 0.0;
        foreach (var (x, y, z, phase) in _waves)
        {
            var outward = (x * cosLon) + (y * sinLon);
            var (sin, cos) = Math.SinCos((outward * cosLat) + (z * sinLat) + phase);
            sum += field switch
            {
                FlowField.Surface => cos * Coriolis(latitude) / Sphere.Gravity,
                FlowField.Eastward => sin * ((z * cosLat) - (outward * sinLat)) / Sphere.Radius,
                FlowField.Northward => -sin * ((y * cosLon) - (x * sinLon)) / Sphere.Radius,
                _ => 0,
            };
        }

        return _amplitude * sum;
    }

    private static double Coriolis(double latitude) => 2 * Sphere.Rotation * Math.Sin(latitude);
}
