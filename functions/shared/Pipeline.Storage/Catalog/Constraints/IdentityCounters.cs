using System.Globalization;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Draws the numbers of identity columns. Each has a counter in its table's folder, outside the log and outside any transaction. So
/// concurrent inserts do not conflict, and one that fails leaves a gap.
/// </summary>
internal sealed class IdentityCounters(DatasetCatalog datasets)
{
    /// <summary>The folder of a table's counters.</summary>
    public const string Folder = "_identity";

    // A table property. With another value, the table has other counters.
    private const string Epoch = "pipeline.identityEpoch";

    public static bool AreIn(DeltaSnapshot table) => table.Columns.Any(column => IdentityColumn.Is(ColumnDefinition.DefaultOf(column)));

    /// <summary>A change that also resets the counters.</summary>
    public static TableChange Restarting(TableChange change) =>
        change with { Columns = [], Properties = new Dictionary<string, string> { [Epoch] = $"{Guid.NewGuid():n}" } };

    /// <summary>Draws consecutive numbers, above all that were drawn and all that the column has. Returns the one before them.</summary>
    /// <exception cref="StorageException">The column's values are not known or leave no room, or it shares its sequence.</exception>
    public async Task<long> DrawAsync(DatasetSnapshot table, DatasetColumn column, long count, CancellationToken ct)
    {
        await new SharedSequences(datasets).EnsureMayDrawAsync(table.Name, column, ct);
        var identity = $"{table.Metadata!.CreatedTime}/{table.Metadata.Configuration.GetValueOrDefault(Epoch)}/{column.Default}";
        var path = $"{table.Name}/{Folder}/{HexDigest.Of(identity, 16)}.json";
        var max = (await Concurrent.SelectAsync(table.Files, file => MaxAsync(table, file, column, ct), ct)).DefaultIfEmpty().Max();
        for (var attempt = 1; ; attempt++)
        {
            var stored = await datasets.Store.FindJsonAsync<Counter>(DatasetFolders.Container, path, JsonSerializerOptions.Web, ct);
            var last = Math.Max(max, stored?.Value.Last ?? 0);
            if (last > long.MaxValue - count) throw new StorageException($"The identity column '{column.Name}' has no numbers left.");
            var condition = WriteCondition.IfUnchanged(stored?.ETag);
            var written = await datasets.Store.TryWriteJsonAsync(DatasetFolders.Container, path, new Counter(last + count), condition, ct);
            if (written is not null) return last;
            await Backoff.JitterAsync(Math.Min(attempt, 20), ct);
        }
    }

    private static long Parse(string? number) => number is null ? 0 : long.Parse(number, CultureInfo.InvariantCulture);

    private async Task<long> MaxAsync(DatasetSnapshot table, SnapshotFile file, DatasetColumn column, CancellationToken ct)
    {
        if (table.PartitionColumns.ToList().IndexOf(column.Name) is >= 0 and var partition) return Parse(file.Partition[partition]);
        var logged = DeltaStatistics.Read(file.Statistics, [new ColumnSchema(column.Name, column.Type)]);
        if (logged?.Columns.GetValueOrDefault(column.Name)?.Max is { } known) return Parse(known);

        var footer = await datasets.Footers.ReadAsync(file.Object, ct);
        var chunks = footer.RowGroups.SelectMany(group => group.Chunks
            .Where((chunk, i) => SqlNames.Same(footer.Columns[i].Name, column.Name) && chunk.Statistics.NullCount != group.Rows));
        return chunks.Select(chunk => Parse(chunk.Statistics.Max ?? throw new StorageException(
            $"A file of '{table.Name}' has no statistics of the identity column '{column.Name}'. Supply its values.")))
            .DefaultIfEmpty().Max();
    }

    private sealed record Counter(long Last);
}
