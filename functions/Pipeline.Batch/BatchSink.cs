using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The <c>sink</c> of a batch spec: a database table that the result is upserted into.</summary>
internal static class BatchSink
{
    /// <summary>Reads the section; null if it is absent or invalid.</summary>
    public static DatabaseSink? Read(SpecReader? reader)
    {
        if (reader is null) return null;
        var sink = DatabaseSinkSpec.Read(reader);
        reader.End();
        return sink;
    }

    /// <summary>Checks that the table can take the result. A running job retries transient errors.</summary>
    public static async Task CheckAsync(
        IDatabases? databases, DatabaseSink sink, IReadOnlyList<ColumnSchema> columns, string? jobId, List<SpecFault> faults,
        CancellationToken ct)
    {
        try
        {
            await (databases ?? throw new StorageException("This app has no PostgreSQL connector.")).CheckAsync(sink, columns, ct);
        }
        catch (StorageException e) when (jobId is null ? !e.IsOutage : !e.MayHeal)
        {
            faults.Add(new SpecFault("/sink", e.Message));
        }
    }
}
