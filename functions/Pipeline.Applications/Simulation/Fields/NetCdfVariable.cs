namespace Pipeline.Simulation.Programs;

/// <summary>A numeric variable of a NetCDF file.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
/// <param name="Attribute">Gets an attribute as a string or an array of doubles; null if there is none.</param>
/// <param name="ReadAll">Reads all values as they are stored.</param>
/// <param name="ReadSlice">Reads the values at an index of the first dimension.</param>
internal sealed record NetCdfVariable(
    string Name,
    IReadOnlyList<(string Name, long Length)> Dimensions,
    Func<string, object?> Attribute,
    Func<double[]> ReadAll,
    Func<int, double[]> ReadSlice);
