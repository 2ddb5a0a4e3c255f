using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>
/// Tombstones that keep version numbers from being used again: the empty files <c>models/{name}.{version}.deleted</c>. They lie outside
/// the model's folder, which goes with its last version.
/// </summary>
internal static class DeletedVersions
{
    private const string Extension = "deleted";

    public static Task AddAsync(IObjectStore store, string name, int version, CancellationToken ct)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{name}.{version}.{Extension}");
        return store.WriteAsync(ModelFiles.Container, path, new MemoryStream(), WriteCondition.None, ct);
    }

    /// <summary>The highest version with a tombstone; 0 for none.</summary>
    public static async Task<int> HighestAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var highest = 0;
        await foreach (var file in store.ListAsync(ModelFiles.Container, $"{name}.", ct))
        {
            if (file.Path.Split('.') is [_, var number, Extension] && int.TryParse(number, CultureInfo.InvariantCulture, out var version))
                highest = Math.Max(highest, version);
        }
        return highest;
    }
}
