using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The lineage of a file or a database table outside the app, which has no commit to store it. It outlives the job.</summary>
/// <param name="Destination">Where the rows went, as in <see cref="DataUse.LeavesBy"/>.</param>
/// <param name="Sources">What they were computed from.</param>
internal sealed record ExportRecord(string Destination, IReadOnlyList<DataSource> Sources)
{
    /// <summary>Their folder in <see cref="JobFiles.Container"/>. No job can have this id.</summary>
    public const string Folder = ".exports";

    /// <summary>Whether reading a file, a folder, a pattern or a database table may read what was exported.</summary>
    public bool MayBeIn(ConnectedName read)
    {
        var connection = $" {read.Connection}:";
        if (Destination.IndexOf(connection, StringComparison.OrdinalIgnoreCase) is not (>= 0 and var at)) return false;
        var written = Destination[(at + connection.Length)..];
        if (Destination[..at].EndsWith("table", StringComparison.Ordinal))
            return Unqualified(written).Equals(Unqualified(read.Table), StringComparison.OrdinalIgnoreCase);
        return written.StartsWith(read.Table.Split('*', '?', '[', '{')[0].Trim('/'), StringComparison.OrdinalIgnoreCase);

        static string Unqualified(string table) => table.Split('.')[^1].Trim('"', ' ');
    }

    /// <summary>Stores it. Repeated exports of the same tables to one destination share a record.</summary>
    public Task WriteAsync(IObjectStore store, CancellationToken ct)
    {
        var name = Fingerprint.Of([Destination, .. Sources.Select(source => source.Id ?? source.Name)]);
        var json = JsonSerializer.SerializeToUtf8Bytes(this, StoredJson.Options);
        return store.WriteAsync(JobFiles.Container, $"{Folder}/{name}.json", new MemoryStream(json), WriteCondition.None, ct);
    }
}
