using System.Globalization;

namespace Pipeline.Simulation.Programs;

/// <summary>An axis of a field that a user provides.</summary>
/// <param name="Name">The name of the dimension or column.</param>
/// <param name="Length">The number of cells along it.</param>
/// <param name="Coordinates">The coordinate of each cell; null if the input has none.</param>
/// <param name="Units">The units of the coordinates; null if unknown.</param>
internal sealed record InputAxis(string Name, int Length, double[]? Coordinates = null, string? Units = null)
{
    /// <summary>The usual names of the axis along rows.</summary>
    public static IReadOnlyList<string> YNames { get; } = ["y", "latitude", "lat", "row"];

    /// <summary>The usual names of the axis along columns.</summary>
    public static IReadOnlyList<string> XNames { get; } = ["x", "longitude", "lon", "column"];

    public bool IsY => YNames.Contains(Name, StringComparer.OrdinalIgnoreCase) || Units == "degrees_north";

    public bool IsX => XNames.Contains(Name, StringComparer.OrdinalIgnoreCase) || Units == "degrees_east";

    public bool IsDescending => Coordinates is [var first, .., var last] && first > last;

    /// <summary>The index in this axis of a cell of the ascending one.</summary>
    public int SourceIndex(int index) => IsDescending ? Length - 1 - index : index;

    public string Describe(int index) => string.Create(CultureInfo.InvariantCulture, $"{Name} {Coordinates?[index] ?? index:g6}");

    /// <exception cref="FormatException">The coordinates are not strictly monotonic.</exception>
    public InputAxis Ascending()
    {
        if (Coordinates is null)
            return this;
        double[] sorted = [.. Enumerable.Range(0, Length).Select(i => Coordinates[SourceIndex(i)])];
        return Array.TrueForAll(sorted, double.IsFinite) && sorted.Zip(sorted.Skip(1)).All(pair => pair.First < pair.Second)
            ? this with { Coordinates = sorted }
            : throw new FormatException($"The coordinates of '{Name}' are not strictly ascending or descending. Sort the field by them.");
    }
}
