using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Local Parquet files of the rows that an output adds to a view and removes from it; null where there are no such rows.</summary>
internal sealed record ChangeFiles(string? Added, string? Removed, TaskFolder? Scratch = null) : IDisposable
{
    public void Dispose() => Scratch?.Dispose();
}

/// <summary>Works out what an output is going to change in the table of its view.</summary>
internal sealed class ChangedRows(PartitionSession session, StateStore states)
{
    // A reader compares two results this small faster than the writer could write their difference.
    private const int MaxWholeBytes = 2 * 1024;

    private CompiledStream Compiled => session.Stream.Compiled;

    private IReadOnlyList<ColumnSchema> Columns => ParquetCarrier.WithStoredNames(Compiled.Result);

    /// <summary>The changes of an output whose rows are in a local file; null if only the table knows them.</summary>
    public async Task<ChangeFiles?> FindAsync(OutboxEntry output, string file, CancellationToken ct)
    {
        var partitions = (Compiled.Sinks[0] as DatasetSink)?.Spec;
        if (Compiled.ChangesOnlyInTable || (partitions?.By is not null && Compiled.Query.IsWindowed)) return null;
        if (Compiled.Query.IsTotal) return await OfTotalsAsync(output, file, ct);
        if (output.Windows?.Any(window => window.Revision > 0) == true) return null;
        if (output.Rows == 0) return new ChangeFiles(null, null);
        return partitions?.By is null ? new ChangeFiles(file, null) : await InScratchAsync(async scratch =>
            new ChangeFiles(await WithPartitionAsync(file, partitions, scratch, ct), null, scratch));
    }

    private static async Task<ChangeFiles> InScratchAsync(Func<TaskFolder, Task<ChangeFiles>> write)
    {
        var scratch = TaskFolder.Create();
        try
        {
            return await write(scratch);
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    private async Task<ChangeFiles?> OfTotalsAsync(OutboxEntry output, string file, CancellationToken ct)
    {
        var (last, definition) = (session.State.Results is [.., var kept] ? kept : null, session.Stream.Definition);
        // The first output of a generation, or of a spec, replaces rows that the partition may not know.
        if (last is null ? definition.Generation > 1 : last.SpecVersion != definition.SpecVersion) return null;
        var former = output.IsPart || last?.IsPart == true ? output.Base?.Blob : last?.Blob;
        return await InScratchAsync(async scratch =>
        {
            var before = former is null ? null : await states.FetchAsync(former, scratch, ct);
            return output.Blob!.Bytes <= MaxWholeBytes && !(former?.Bytes > MaxWholeBytes) && RepeatableKey is null
                ? new ChangeFiles(file, before, scratch)
                : await CompareAsync(before, file, scratch, ct);
        });
    }

    // The table's key, if the query may have several rows for one value of it.
    private IReadOnlyList<string>? RepeatableKey => Compiled.Sinks[0].Key is { } key
        && Compiled.Query.Plan.ResultKey?.Except(TotalsChanges.PositionsOf(key, Compiled.Result)).Any() != false ? key : null;

    private async Task<ChangeFiles> CompareAsync(string? former, string latest, TaskFolder scratch, CancellationToken ct)
    {
        var (added, removed) = (scratch.File("added.parquet"), scratch.File("removed.parquet"));
        using var database = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = scratch.Path });
        database.AddTable(new TableSchema("former", Columns), former is null ? [] : [new ParquetFile(former)]);
        database.AddTable(new TableSchema("latest", Columns), [new ParquetFile(latest)]);
        database.Confine(added, removed);
        return new ChangeFiles(await WriteAsync("latest", "former", added), await WriteAsync("former", "latest", removed), scratch);

        async Task<string?> WriteAsync(string rows, string others, string path) =>
            await database.WriteResultAsync($"{InTable(rows)} EXCEPT ALL {InTable(others)}", Columns, path, "snappy", [], ct) > 0
                ? path : null;
    }

    private string InTable(string rows) =>
        RepeatableKey is { } key ? $"({TotalsChanges.OneRowOfEachKey(rows, Columns, key)})" : $"FROM {rows}";

    private async Task<string> WithPartitionAsync(string file, DatasetSinkSpec table, TaskFolder scratch, CancellationToken ct)
    {
        var target = scratch.File("added.parquet");
        using var database = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = scratch.Path });
        database.AddTable(new TableSchema("latest", Columns), [new ParquetFile(file)]);
        database.Confine(target);
        List<ColumnSchema> columns = [.. Columns, new(table.By!.Column, "VARCHAR")];
        await database.WriteResultAsync($"SELECT *, {table.PartitionSql} FROM latest", columns, target, "snappy", [], ct);
        return target;
    }
}
