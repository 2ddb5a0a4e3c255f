using System.Globalization;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid.Units;

/// <summary>An input within a bundle: a file with the small inputs of many units, which is named by its content.</summary>
internal sealed record InputRange(string Bundle, int Offset, int Length)
{
    /// <summary>The path that hosts download. Clients accept only <c>inputs/{id}/{id}</c>, and no job's id starts with '_'.</summary>
    public string ToPath(string jobId) => string.Create(CultureInfo.InvariantCulture, $"inputs/_{jobId}/{Bundle}-{Offset}-{Length}");

    /// <returns>Null for any other path.</returns>
    public static (string JobId, InputRange Range)? FromPath(string path) =>
        GridNames.IsInputPath(path) && path.Split('/') is [_, ['_', _, ..] folder, var name]
        && name.Split('-') is [[_, ..] bundle, var first, var count]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            ? (folder[1..], new InputRange(bundle, offset, length)) : null;
}
