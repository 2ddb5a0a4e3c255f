using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Budgets;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>The app on a store that tasks must fetch from, with a table t of 40 partitions, and DuckDB with the same rows.</summary>
public sealed partial class LargeTableApp : IAsyncLifetime
{
    public const int Files = 40;
    public const int Rows = Files * 10_000;

    private static readonly string s_rows = $"""
        select range::bigint as id, (range // 10000)::int as p, md5(range::text) as note, (range * 7919 % 100003)::int as n,
            timestamp '2026-01-01' + to_seconds(range) as at_time, case when range % 9 > 0 then range / 8 end as x
        from range({Rows})
        """;

    internal DuckDbSession Duck { get; private set; } = null!;

    internal RemoteApp App { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        App = await RemoteApp.StartAsync();
        await App.RunAsync($"create table t partitioned by (p) as {s_rows}");
        await App.RunAsync("create view late as select id, note from t where n % 100 = 7");
        Duck = DuckDbSession.Open();
        Duck.Execute($"create table t as {s_rows}; create view late as select id, note from t where n % 100 = 7");
    }

    public async ValueTask DisposeAsync()
    {
        Duck.Dispose();
        await App.DisposeAsync();
    }

    /// <summary>DuckDB's rows, as JSON.</summary>
    internal async Task<QueryRows> ExpectAsync(string sql) =>
        await Duck.ReadRowsAsync(sql, await Duck.DescribeAsync(sql, default), 100_000, default);

    /// <summary>The rows of a direct query, and the number of data files that it has read, with no chunk cached.</summary>
    internal async Task<(QueryRows Rows, int Files)> QueryAsync(string sql)
    {
        ClearRequests();
        return (await RowsOfAsync(await App.RunAsync($"POST query?cache=0 {sql}"), sql), FilesRead());
    }

    /// <summary>The same for a job.</summary>
    internal async Task<(QueryRows Rows, int Files, JobView Job)> RunJobAsync(string sql, string taskSize = "512KB")
    {
        var (files, job) = await RunStatementAsync(sql, taskSize);
        return (await RowsOfAsync(await App.RunAsync($"GET jobs/{job.Id}/result?top=100000"), sql), files, job);
    }

    /// <summary>The same without the rows.</summary>
    internal async Task<(int Files, JobView Job)> RunStatementAsync(string sql, string taskSize = "512KB")
    {
        ClearRequests();
        var spec = JsonSerializer.Serialize(new { kind = "batch", name = "test", query = sql, options = new { taskSize } });
        var id = JsonSerializer.Deserialize<JobAccepted>(await App.RunAsync($"POST jobs {spec}"), Responses.Json)!.Id;
        return (FilesRead(), JsonSerializer.Deserialize<JobView>(await App.RunAsync($"GET jobs/{id}"), Responses.Json)!);
    }

    private void ClearRequests()
    {
        App.Get<FooterReader>().Chunks.Evict("");
        App.Store.TakeRequests();
    }

    private async Task<QueryRows> RowsOfAsync(string body, string sql)
    {
        using var result = JsonDocument.Parse(body);
        return await ExpectAsync($"from ({sql}) limit 0") with
        {
            Rows = [.. result.RootElement.GetProperty("rows").EnumerateArray()
                .Select(row => IsoSeparator().Replace(row.GetRawText(), " "))],
        };
    }

    // The API writes timestamps as ISO 8601 does.
    [GeneratedRegex(@"(?<=\d)T(?=\d\d:)")]
    private static partial Regex IsoSeparator();

    private int FilesRead() => App.Store.TakeRequests().Select(request => request.FullPath)
        .Where(path => path.StartsWith("datasets/", StringComparison.Ordinal) && path.EndsWith(".parquet", StringComparison.Ordinal))
        .Distinct().Count();
}
