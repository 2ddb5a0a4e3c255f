using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>
/// The manifest that makes a folder of raw NetCDF files a table. The command line writes it beside its copies of the local files that a
/// query names, so that they are read in place, as those behind a connection are.
/// </summary>
/// <param name="Files">The paths of the files in the folder. Any other file is outdated.</param>
/// <param name="Variable">The variable whose dimensions every query sees; null for none.</param>
internal sealed record NetCdfCopy(IReadOnlyList<string> Files, string? Variable)
{
    public const string FileName = "netcdf-collection.dat";

    /// <summary>The start of the names of such folders. No other missing table costs a request for a manifest.</summary>
    public const string Prefix = "netcdf-";

    /// <summary>The table of a folder; null if the folder has no manifest, or lacks one of its files.</summary>
    public static async Task<DatasetSnapshot?> FindAsync(IObjectStore store, string name, CancellationToken ct)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal) || await ReadAsync(store, name, ct) is not { Files.Count: > 0 } copy)
            return null;
        var wanted = copy.Files.Select(path => $"{name}/{path}").ToHashSet();
        var files = await store.ListSortedAsync(DatasetFolders.Container, $"{name}/", ct)
            .Where(file => wanted.Contains(file.Path)).ToListAsync(ct);
        return files.Count < wanted.Count || !files.TrueForAll(file => FileFormat.Of(file.Path) == FileFormat.NetCdf) ? null
            : await NetCdfFiles.DescribeAsync(store, name, files, TextOptions.None with { Variable = copy.Variable }, ct);
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web);

    private static async Task<NetCdfCopy?> ReadAsync(IObjectStore store, string name, CancellationToken ct)
    {
        try
        {
            return await store.TryReadAllAsync(DatasetFolders.Container, $"{name}/{FileName}", ct) is { } json
                ? JsonSerializer.Deserialize<NetCdfCopy>(json, JsonSerializerOptions.Web) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
