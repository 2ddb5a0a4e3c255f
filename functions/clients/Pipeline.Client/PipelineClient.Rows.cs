using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;

namespace Pipeline.Client;

public partial class PipelineClient
{
    private const int RowsAtOnce = 10_000;
    private const int MaxRowsAtOnce = 100_000;
    private const long PageBytes = 8 << 20;

    private static readonly JsonSerializerOptions s_rows = new(JsonSerializerDefaults.Web);

    /// <summary>Reads all rows of a completed job as objects. It fetches one page ahead of the enumeration.</summary>
    /// <typeparam name="T">A type with a property for each column to read, matched by name, ignoring case.</typeparam>
    /// <param name="id">The job's id.</param>
    /// <param name="options">Deserialisation options, for example a naming policy; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="PipelineException">The job has no result because it has not finished or has failed.</exception>
    public async IAsyncEnumerable<T> GetRowsAsync<T>(string id, JsonSerializerOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var readAhead = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var next = GetResultAsync(id, RowsAtOnce, null, readAhead.Token);
        try
        {
            while (next is not null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var page = await next.ConfigureAwait(false);
                if (page.Warnings is { Count: > 0 })
                    throw NotCompleted(id);
                next = page.ContinuationToken is { } token ? GetResultAsync(id, RowsAfter(page), token, readAhead.Token) : null;
                foreach (var row in Read<T>(page, options))
                    yield return row;
            }
        }
        finally
        {
            // A caller that stops early does not want the next page, or its error.
            await readAhead.CancelAsync().ConfigureAwait(false);
            await (next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Runs a query that refers to datasets by name and returns its rows. A large query runs as a job, which is awaited.</summary>
    /// <typeparam name="T">A type with a property for each column to read, matched by name, ignoring case.</typeparam>
    /// <param name="sql">One DuckDB SELECT.</param>
    /// <param name="parameters">Values for the query's parameters: the key <c>day</c> binds <c>$day</c>.</param>
    /// <param name="options">Deserialisation options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async IAsyncEnumerable<T> QueryAsync<T>(
        string sql, IReadOnlyDictionary<string, object?>? parameters = null, JsonSerializerOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var query = new JsonObject { ["query"] = sql };
        if (parameters is not null)
            query["parameters"] = JsonSerializer.SerializeToNode(parameters, s_rows);
        var body = JsonSerializer.SerializeToUtf8Bytes(query, ClientJson.Default.JsonObject).AsMemory();
        var (page, job) = await QueryAsync(body, RowsAtOnce, cancellationToken).ConfigureAwait(false);
        // An answer without a job has no pages: what is cut needs one.
        if (page is not null && page.RowCount <= page.Rows.Count)
        {
            foreach (var row in Read<T>(page, options))
                yield return row;
            yield break;
        }
        job ??= await SendAsync(HttpMethod.Post, "api/query?job=1", Json(body), ClientJson.Default.JobAccepted, cancellationToken)
            .ConfigureAwait(false);
        await WaitAsync(job.Id, cancellationToken: cancellationToken).ConfigureAwait(false);
        await foreach (var row in GetRowsAsync<T>(job.Id, options, cancellationToken).ConfigureAwait(false))
            yield return row;
    }

    // The app downloads whole row groups for each page, so narrow rows are read in larger pages.
    private static int RowsAfter(JobResult page)
    {
        var bytes = page.Rows.Sum(row => (long)JsonMarshal.GetRawUtf8Value(row).Length);
        return (int)Math.Clamp(PageBytes * page.Rows.Count / Math.Max(bytes, 1), RowsAtOnce, MaxRowsAtOnce);
    }

    private static IEnumerable<T> Read<T>(JobResult page, JsonSerializerOptions? options)
    {
        var names = page.Columns.Select(column => JsonEncodedText.Encode(column.Name)).ToArray();
        var text = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(text);
        foreach (var row in page.Rows)
        {
            text.ResetWrittenCount();
            writer.Reset();
            WriteAsObject(writer, names, row);
            yield return JsonSerializer.Deserialize<T>(text.WrittenSpan, options ?? s_rows)!;
        }
    }

    private static void WriteAsObject(Utf8JsonWriter writer, JsonEncodedText[] names, JsonElement row)
    {
        var column = 0;
        writer.WriteStartObject();
        foreach (var value in row.EnumerateArray())
        {
            writer.WritePropertyName(names[column++]);
            writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
        }

        writer.WriteEndObject();
        writer.Flush();
    }
}
