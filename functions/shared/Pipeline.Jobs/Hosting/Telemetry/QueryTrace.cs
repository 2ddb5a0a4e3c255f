using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps the queries that callers have sent.</summary>
internal interface IQueryHistory
{
    /// <summary>Runs a query's request with a <see cref="QueryTrace"/>, and records it without waiting for storage.</summary>
    Task<T> RecordAsync<T>(Func<Task<T>> request);
}

/// <summary>What becomes known of a query while its request runs.</summary>
internal sealed class QueryTrace
{
    private static readonly AsyncLocal<QueryTrace?> s_current = new();

    /// <summary>The trace of the running request; null if it is not recorded.</summary>
    public static QueryTrace? Current => s_current.Value;

    /// <summary>Its SQL; empty if the request has none.</summary>
    public string Sql { get; private set; } = "";

    /// <summary>The data that it names; null if it could not be parsed.</summary>
    public DataUse? Use { get; set; }

    /// <summary>Whether the cache has answered it.</summary>
    public bool IsCached { get; set; }

    /// <summary>The number of rows of a direct query's result.</summary>
    public long? Rows { get; set; }

    /// <summary>The job that it became.</summary>
    public string? JobId { get; set; }

    /// <summary>Starts a trace, which lasts to the end of the asynchronous method that calls this.</summary>
    public static QueryTrace Start() => s_current.Value = new QueryTrace();

    public void SetSql(string sql, JsonObject parameters)
    {
        Sql = sql;
        if (parameters.Count > 0) AddParameters(parameters);
    }

    /// <summary>Notes the SQL of a job's spec, which is a JSON object but may be invalid otherwise.</summary>
    public void SetSpec(ReadOnlyMemory<byte> json)
    {
        var spec = SpecJson.Parse(json);
        if (!spec.TryGetProperty("query", out var query)) return;
        Sql = query.ValueKind == JsonValueKind.Array ? string.Join('\n', query.EnumerateArray()) : query.ToString();
        if (spec.TryGetProperty("parameters", out var parameters) && parameters.GetRawText() != "{}") AddParameters(parameters);
    }

    // As a comment, so that an erasure finds and removes their values too.
    private void AddParameters<T>(T parameters) => Sql += $"\n-- parameters: {JsonSerializer.Serialize(parameters, Responses.Json)}";
}
