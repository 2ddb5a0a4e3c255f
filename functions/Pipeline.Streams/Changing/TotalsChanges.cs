using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The running totals that an output replaces.</summary>
/// <param name="Blob">Their rows.</param>
/// <param name="RepeatsAll">Whether unchanged rows are sent too: the stream was updated since, and may have a new sink.</param>
internal sealed record TotalsBase(StateBlob Blob, bool RepeatsAll);

/// <summary>
/// Turns running totals into their changes, for sinks that cannot replace what they have sent. Both versions are committed with the output,
/// so a retry computes the same changes.
/// </summary>
internal static class TotalsChanges
{
    /// <summary>What a partition's next results are compared with; null if no sink needs that.</summary>
    public static TotalsBase? BaseOf(ActiveStream stream, PartitionState state) =>
        stream.Query.IsTotal && stream.Compiled.Sinks.Any(sink => sink.TakesChanges) && state.Results is [.., var last]
            ? new TotalsBase(last.Blob, RepeatsAll: !(last.CommittedAt >= stream.Definition.UpdatedAt))
            : null;

    /// <summary>Gives a sink an output, or its changes if the sink takes those.</summary>
    public static async Task PublishAsync(
        IStreamSink sink, StreamOutput output, TotalsBase? previous, StreamQuery query, StateStore states, IStreamFence fence,
        CancellationToken cancellationToken)
    {
        if (previous is null || !sink.TakesChanges)
        {
            await sink.PublishAsync(output, fence, cancellationToken);
            return;
        }

        using var folder = TaskFolder.Create();
        var before = await states.CopyAsync(previous.Blob, folder, cancellationToken);
        var changes = await CompareAsync(output, before, query.Plan.ResultKey, previous.RepeatsAll, folder, cancellationToken);
        if (changes.Rows > 0) await sink.PublishAsync(changes, fence, cancellationToken);
    }

    private static async Task<StreamOutput> CompareAsync(
        StreamOutput output, string before, IReadOnlyList<int>? key, bool repeatsAll, TaskFolder folder,
        CancellationToken cancellationToken)
    {
        var (columns, file) = (ParquetCarrier.WithStoredNames(output.Columns), folder.File("changes.parquet"));
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(new TableSchema("former", columns), [new ParquetFile(before)]);
        session.AddTable(new TableSchema("latest", columns), [new ParquetFile(output.File)]);
        session.Confine(file);
        var sameKey = key?.Select(i => SqlText.Name(columns[i].Name)).Select(name => $"former.{name} IS NOT DISTINCT FROM latest.{name}");
        var deleted = sameKey is null
            ? "FROM former EXCEPT ALL FROM latest"
            : $"FROM former WHERE NOT EXISTS (FROM latest WHERE {string.Join(" AND ", sameKey.Prepend("true"))})";
        session.Execute($"CREATE TABLE deleted AS {deleted}");
        var count = session.Read("SELECT count(*) FROM deleted", reader => reader.Read() ? reader.GetInt64(0) : 0);
        var changed = repeatsAll ? "FROM latest" : "FROM latest EXCEPT ALL FROM former";
        var rows = await session.WriteResultAsync(
            $"SELECT * EXCLUDE ({SplitNames.Order}) FROM (SELECT 0 AS {SplitNames.Order}, * FROM deleted UNION ALL "
            + $"SELECT 1, * FROM ({changed}) ORDER BY ALL)",
            columns, file, "snappy", [], cancellationToken);
        var window = output.Windows![0] with { FirstRow = 0, Rows = checked((int)rows) };
        return output with { File = file, Rows = rows, Windows = [window], Deleted = count, Key = key };
    }
}
