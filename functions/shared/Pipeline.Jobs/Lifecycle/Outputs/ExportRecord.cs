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
    /// <param name="store">The store.</param>
    /// <param name="replacesRows">Whether no row of earlier exports stays there. Otherwise the sources count from their first read.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task WriteAsync(IObjectStore store, bool replacesRows, CancellationToken ct)
    {
        var path = $"{Folder}/{Fingerprint.Of([Destination, .. Sources.Select(source => source.Id ?? source.Name)])}.json";
        var earlier = replacesRows ? null : await store.FindJsonAsync<ExportRecord>(JobFiles.Container, path, StoredJson.Options, ct);
        var record = earlier is not var (first, _) ? this : this with
        {
            Sources = [.. Sources.Zip(first.Sources, (own, then) => then.ReadAt < own.ReadAt ? own with { ReadAt = then.ReadAt } : own)],
        };
        var json = JsonSerializer.SerializeToUtf8Bytes(record, StoredJson.Options);
        await store.WriteAsync(JobFiles.Container, path, new MemoryStream(json), WriteCondition.None, ct);
    }
}
