using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Tests.Governance;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Training;

/// <summary>An app with the tables <c>claims</c> and <c>later</c>, and the model <c>fraud</c> of a rare class.</summary>
public sealed class ClaimsApp : IAsyncLifetime
{
    internal TeamApp Team { get; } = new();

    public async ValueTask InitializeAsync()
    {
        await Team.InitializeAsync();
        await Team.RunAsync("operator", $"create table claims as {Rows(0, 1_200)}");
        await Team.RunAsync("operator", $"create table later as {Rows(1_200, 1_600)}");
        Assert.Null((await RunAsync(Training("fraud", """, "threshold": "f1" """))).Error);
    }

    public async ValueTask DisposeAsync() => await Team.DisposeAsync();

    internal static string Training(
        string name, string more = "", string label = "status", string features = """ "amount", "age", "size" """) => $$"""
        { "kind": "training", "name": "{{name}}", "model": "linear" {{more}},
          "data": { "dataset": "claims", "label": "{{label}}", "features": [{{features}}], "validation": { "where": "id >= 800" } } }
        """;

    /// <summary>Runs a job until it completes or fails.</summary>
    internal async Task<JobView> RunAsync(string spec, string user = "operator")
    {
        var id = Guid.NewGuid().ToString("n");
        await Team.SendAsync(user, $"POST jobs?id={id}", Accepted, spec);
        return await Poll.UntilAsync(
            () => Team.ReadAsync<JobView>($"jobs/{id}"), job => job.Status is JobStatus.Completed or JobStatus.Failed);
    }

    /// <summary>The numbers in the only row of a query.</summary>
    internal async Task<double[]> NumbersAsync(string sql)
    {
        using var result = JsonDocument.Parse(await Team.CliAsync("operator", "query", sql, "-o", "json", "-q"));
        return [.. result.RootElement.GetProperty("rows")[0].EnumerateArray().Select(value => value.GetDouble())];
    }

    private static string Rows(int from, int to) => $"""
        select i as id, 1000.0::double + i * 37 % 1009 as amount, if(i % 5 = 0, null, 20 + i % 43) as age,
            if(i % 11 = 0, null, ['Small', 'Medium', 'Large'][i % 3 + 1]) as size,
            if(i * i * 31 % 97 < if(amount > 1700, 30, 2), 'fraud', 'ok') as status, 1e9 + 2 * amount + 90 * sin(i) as cost
        from range({from}, {to}) r(i)
        """;
}
