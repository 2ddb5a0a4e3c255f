using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Runs a query over events at hand.</summary>
internal static class EventRows
{
    private const string Scan = "scan_events";

    /// <summary>Reads events as a stream does.</summary>
    /// <returns>Their records, and how many could not be read.</returns>
    public static (EventBatch Records, int Refused) Read(StreamSpec spec, IReadOnlyList<StreamEvent> events)
    {
        var (decoder, properties, batch) = (EventDecoder.Create(spec, null), EventProperties.Of(spec), new EventBatch(EventDecoder.SchemaOf(spec with { TimeExpression = null })));
        return (batch, events.Where(one => !TryAdd(one, one.Body)).Sum(one => EventBodies.Records(one.Body, spec.Format)?.Count(record => !TryAdd(one, record)) ?? 1));

        bool TryAdd(in StreamEvent one, ReadOnlyMemory<byte> body)
        {
            if ((decoder.Decode(body.Span, batch) ?? properties.Append(one, batch)) is not null)
            {
                batch.Discard();
                return false;
            }

            batch.Add(one.SequenceNumber, one.Enqueued);
            return true;
        }
    }

    /// <summary>Runs a query over them that treats each by itself.</summary>
    /// <exception cref="SqlException">It is wrong, or does not.</exception>
    /// <exception cref="SpecException">It fails on an event.</exception>
    public static async Task<(IReadOnlyList<ResultColumn> Columns, IReadOnlyList<JsonElement> Rows)> QueryAsync(StreamSpec spec, string sql, EventBatch events, CancellationToken cancellationToken)
    {
        var query = await StreamQuery.CompileAsync(sql, new StreamSource(spec.Hub, EventDecoder.SchemaOf(spec), spec.EventTime), [], cancellationToken);
        if (query.Plan is not RowPlan)
            throw new SqlException(SqlErrorKind.Forbidden, "stream(…) returns each event as it arrives. To use windows or other events, apply the query as a stream, or run it over stored events.");
        var folder = TaskFolder.Create();
        try
        {
            var path = folder.File("result.parquet");
            await WriteAsync(spec, query, events, path, cancellationToken);
            List<ResultColumn> columns = [.. query.Result.Select(c => new ResultColumn(c.Name, c.Type))];
            using var rows = OpenResult.Open(folder, columns, [new ParquetFile(path)]);
            return (columns, await rows.ReadAsync(0, int.MaxValue - 1, cancellationToken));
        }
        catch (Exception e)
        {
            folder.Dispose();
            if (e is SqlExecutionException) throw new SpecException("/query", e.Message);
            throw;
        }
    }

    private static async Task WriteAsync(StreamSpec spec, StreamQuery query, EventBatch events, string path, CancellationToken cancellationToken)
    {
        var session = DuckDbSession.Open();
        var scan = EventScan.Register(session, Scan, [.. events.All.Select(c => c.Schema)]);
        try
        {
            var time = spec.TimeExpression is { } expression ? $", CAST(TRY({expression}\n) AS TIMESTAMP) AS {EventTimes.Column}" : "";
            session.Execute($"CREATE VIEW {StreamSource.Table} AS SELECT *{time} FROM {Scan}() AS {StreamSource.Table}");
            session.Confine(path);
            scan.Use(events, null, 0, events.Count);
            await session.WriteResultAsync(((RowPlan)query.Plan).Queries[0], query.Result, path, "snappy", [], cancellationToken);
        }
        finally
        {
            // The session calls the scan as long as it lives.
            session.Dispose();
            scan.Dispose();
        }
    }
}
