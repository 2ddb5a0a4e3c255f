namespace Pipeline.Simulation.Programs;

/// <summary>A numeric variable of a NetCDF file.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The type of its stored values.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
/// <param name="Attribute">Gets an attribute as a string or an array of doubles; null if there is none.</param>
/// <param name="Read">Reads stored values in row-major order, given an index for each dimension or null for all of it.</param>
internal sealed record NetCdfVariable(
    string Name,
    NumberType Type,
    IReadOnlyList<(string Name, long Length)> Dimensions,
    Func<string, object?> Attribute,
    Func<int?[], double[]> Read)
{
    /// <summary>False if the variable was written in no-fill mode, which only NetCDF-4 records.</summary>
    public bool IsPrefilled { get; init; } = true;
}
