using System.Globalization;

namespace Pipeline.Simulation.Programs;

/// <summary>Interpolates a user's field bilinearly on the sphere.</summary>
internal sealed class GlobalField
{
    private readonly FieldData _field;
    private readonly double _divisor;
    private readonly double[] _latitudes;
    private readonly double[] _longitudes;

    /// <summary>A field without coordinates has equal cells, from the south pole northwards and from 0° eastwards.</summary>
    /// <exception cref="FormatException">The coordinates do not cover the globe.</exception>
    public GlobalField(FieldData field, double divisor = 1)
    {
        (_field, _divisor) = (field, divisor);
        _latitudes = field.Y.Coordinates ?? Centers(field.Y.Length, -90, 180);
        _longitudes = field.X.Coordinates ?? Centers(field.X.Length, 0, 360);
        if (!Covers(_latitudes, 180) || !Covers(_longitudes, 360) || _latitudes[0] < -90.001 || _latitudes[^1] > 90.001)
        {
            var (y, x) = (_latitudes, _longitudes);
            throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                $"The field spans latitudes {y[0]:g6} to {y[^1]:g6} and longitudes {x[0]:g6} to {x[^1]:g6}. ")
                + "It must cover the globe, with coordinates in degrees.");
        }
    }

    public long Cells => _field.Cells;

    /// <summary>Reads the cells around some meridians and parallels, and returns the value at any of their crossings, in radians.</summary>
    public Func<double, double, double> Near(IEnumerable<double> longitudes, IEnumerable<double> latitudes)
    {
        var (columns, meridians) = Gather(longitudes, Meridian);
        var (rows, parallels) = Gather(latitudes, Parallel);
        var cells = _field.Read(rows, columns);
        return (longitude, latitude) =>
        {
            var (x, y) = (meridians[longitude], parallels[latitude]);
            return double.Lerp(Along(y.Before), Along(y.After), y.Weight) / _divisor;

            double Along(int row) =>
                double.Lerp(cells[(row * columns.Length) + x.Before], cells[(row * columns.Length) + x.After], x.Weight);
        };
    }

    // The indices that some angles need, and each angle's position among those.
    private static (int[] Indices, Dictionary<double, Between> Positions) Gather(IEnumerable<double> angles, Func<double, Between> locate)
    {
        var located = angles.Distinct().ToDictionary(angle => angle, locate);
        int[] indices = [.. located.Values.SelectMany(at => new[] { at.Before, at.After }).Distinct().Order()];
        return (indices, located.ToDictionary(one => one.Key, one => new Between(
            Array.BinarySearch(indices, one.Value.Before), Array.BinarySearch(indices, one.Value.After), one.Value.Weight)));
    }

    private Between Parallel(double latitude)
    {
        var y = Math.Clamp(double.RadiansToDegrees(latitude), _latitudes[0], _latitudes[^1]);
        var south = Math.Min(Floor(_latitudes, y), _latitudes.Length - 2);
        return new Between(south, south + 1, (y - _latitudes[south]) / (_latitudes[south + 1] - _latitudes[south]));
    }

    private Between Meridian(double longitude)
    {
        var x = ((double.RadiansToDegrees(longitude) - _longitudes[0]) % 360 + 360) % 360 + _longitudes[0];
        var west = Floor(_longitudes, x);
        var east = (west + 1) % _longitudes.Length;
        // A file may repeat its first meridian at the end, which leaves a gap of zero.
        var gap = _longitudes[east] + (east == 0 ? 360 : 0) - _longitudes[west];
        return new Between(west, east, gap > 0 ? (x - _longitudes[west]) / gap : 0);
    }

    private static double[] Centers(int count, double start, double span) =>
        [.. Enumerable.Range(0, count).Select(i => start + (i + 0.5) * span / count)];

    // What is left uncovered must be less than two average cells.
    private static bool Covers(double[] coordinates, double span) =>
        coordinates is [var first, .., var last] && last - first <= span + 0.001
        && span - (last - first) < 2 * (last - first) / (coordinates.Length - 1);

    private static int Floor(double[] sorted, double value) =>
        Array.BinarySearch(sorted, value) is var at && at >= 0 ? at : Math.Max(0, ~at - 1);

    private readonly record struct Between(int Before, int After, double Weight);
}
