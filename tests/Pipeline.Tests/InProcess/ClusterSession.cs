using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;

namespace Pipeline.Tests.InProcess;

/// <summary>What a client learns of a statement.</summary>
internal abstract record Reply
{
    /// <summary>It has succeeded. A query's rows are sorted and separated by spaces, and their values by colons.</summary>
    public sealed record Done(string Rows = "") : Reply;

    public sealed record Failed(string? Code, string Message) : Reply;

    /// <summary>The host or the storage has failed, so it may have had its effect.</summary>
    public sealed record Unknown(string Message) : Reply;
}

/// <summary>A user who sends statements to a cluster's query API, one at a time. The key is null for an operator.</summary>
internal sealed class ClusterSession(TestCluster cluster, string? key = null)
{
    private const string Unstarted = "new";

    private string? _transaction;

    /// <summary>The host that gets all requests; null for a random one each time.</summary>
    public ClusterHost? Host { get; init; }

    /// <summary>The isolation level of its transactions; null for the default.</summary>
    public string? Isolation { get; init; }

    /// <summary>Runs statements that must succeed, and returns the rows of the last one.</summary>
    public async Task<string> RunAsync(params string[] statements)
    {
        var rows = "";
        foreach (var sql in statements)
        {
            var reply = await TryAsync(sql);
            Assert.True(reply is Reply.Done, $"{sql}: {reply}");
            rows = ((Reply.Done)reply).Rows;
        }

        return rows;
    }

    /// <summary>Runs a statement that must fail, and returns its error code.</summary>
    public async Task<string?> FailAsync(string sql) => Assert.IsType<Reply.Failed>(await TryAsync(sql)).Code;

    public async Task<Reply> TryAsync(string sql)
    {
        if (sql.StartsWith("begin ", StringComparison.Ordinal)) _transaction = Unstarted;
        var body = new JsonObject { ["query"] = sql };
        if (_transaction is not null) body["transaction"] = _transaction;
        if (_transaction is not null && Isolation is not null) body["isolation"] = Isolation;
        if (sql.EndsWith(" for update", StringComparison.Ordinal)) body["dialect"] = "postgres";
        var isLocal = sql == "begin" || (sql is "commit" or "rollback" && _transaction is null or Unstarted);
        if (sql is "begin" or "commit" or "rollback") _transaction = sql == "begin" ? Unstarted : null;
        return isLocal ? new Reply.Done() : await SendAsync(HttpMethod.Post, "query", body.ToJsonString());
    }

    /// <summary>Sends any request, and waits for its job.</summary>
    public async Task<Reply> SendAsync(HttpMethod method, string route, string? body = null)
    {
        var response = await (Host ?? cluster.AnyHost()).SendAsync(method, route, body, key);
        _transaction = response.Transaction ?? _transaction;
        Assert.True(response.Status != HttpStatusCode.InternalServerError, $"{body}: {response.Body}");
        if (response.Status == HttpStatusCode.Accepted)
        {
            var job = await cluster.WaitForJobAsync(response);
            return job.Error is { } error ? new Reply.Failed(error.Code, error.Message) : new Reply.Done();
        }

        var json = JsonNode.Parse(response.Body.Length > 0 ? response.Body : "{}")!;
        return response.Status switch
        {
            > HttpStatusCode.InternalServerError => new Reply.Unknown($"{json["detail"]}"),
            >= HttpStatusCode.BadRequest => new Reply.Failed((string?)(json["code"] ?? json["errors"]?[0]?["code"]), $"{json["detail"]}"),
            _ => new Reply.Done(Show(json["rows"] as JsonArray ?? [])),
        };
    }

    /// <summary>Starts a compaction, which goes on in the background.</summary>
    public async Task<Reply> CompactAsync(string table) =>
        await cluster.AnyHost().SendAsync(HttpMethod.Post, $"datasets/{table}/compact") is { Status: not HttpStatusCode.Accepted } rejected
            ? new Reply.Failed(null, rejected.Body) : new Reply.Done();

    /// <summary>Runs a job, and returns it when it has ended.</summary>
    public async Task<JobView> RunJobAsync(string query, object? tables = null, object? output = null)
    {
        var spec = JsonSerializer.Serialize(new { kind = "batch", name = "job", query, tables, output }, Responses.Json);
        return await cluster.WaitForJobAsync(await cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", spec, key));
    }

    private static string Show(JsonArray rows) =>
        string.Join(' ', rows.Deserialize<JsonElement[][]>()!.Select(row => string.Join(':', row)).Order(StringComparer.Ordinal));
}
