using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>What users do with a simulated app: define views over the source <c>s</c>, read them, and subscribe to them.</summary>
internal static class SimulatedViews
{
    private const string Columns = """ "columns": { "k": "VARCHAR", "v": "BIGINT", "time": "TIMESTAMP" } """;

    public static Task DefineSourceAsync(this FlexApp app) => app.DefineSourceAsync("s", $""" "hub": "{app.Hub}", "eventTime": "time" """);

    public static Task DefineSourceAsync(this FlexApp app, string name, string fields) =>
        app.DefineAsync(name, "SELECT 1", [], new(StreamPartKind.Source, $$"""{ {{fields}}, {{Columns}} }"""));

    public static Task DefineViewAsync(this FlexApp app, string name, string query, JsonObject? options = null) =>
        app.DefineAsync(name, query, StreamQueryText.Tables(query), new(StreamPartKind.View, (options ?? []).ToJsonString()));

    public static Task DefineAlertAsync(this FlexApp app, string view, string condition) => app.DefineAsync(
        $"{view}_alert", $"FROM {view}", [view],
        new(StreamPartKind.ViewSink, $$"""{ "alert": { "name": "a", "when": "{{condition}}" } }"""));

    public static void Send(this FlexApp app, int partition, string key, long value, string? hub = null) => app.Append(
        hub ?? app.Hub, partition % app.Hubs.Partitions,
        $$"""{"k":"{{key}}","v":{{value}},"time":"{{app.Clock.GetUtcNow().UtcDateTime:O}}"}""");

    /// <summary>Writes or replaces a dataset with the rows of a query, at no cost.</summary>
    public static async Task WriteDatasetAsync(this FlexApp app, string name, string query)
    {
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        duck.Write(query, folder["rows.parquet"]);
        await using var content = File.OpenRead(folder["rows.parquet"]);
        await app.Objects.WriteAsync(DatasetFolders.Container, $"{name}/{name}.parquet", content, WriteCondition.None, default);
    }

    /// <summary>An expression over the rows of a view's table, at no cost.</summary>
    public static async Task<List<string>> ReadAsync(this FlexApp app, string view, string row) =>
        [.. (await DatasetFetcher.ReadAsync(app.Objects, view, row)).Order(StringComparer.Ordinal)];

    /// <summary>Asks for pages as the clients do, and reports the sum of the view's second column after each.</summary>
    public static async Task SubscribeAsync(this FlexApp app, string view, Action<long> report)
    {
        var (cursor, sum) = ("", 0L);
        while (true)
        {
            ViewChanges page = null!;
            await app.RequestAsync("GetViewChanges", async (on, ct) =>
            {
                var query = QueryString.Create("cursor", cursor).Add("wait", "0");
                var request = new DefaultHttpContext { Request = { QueryString = query } }.Request;
                var response = (ContentResult)await new ChangelogFunctions(on.Services).ReadAsync(request, view, ct);
                page = JsonSerializer.Deserialize<ViewChanges>(response.Content!, JsonSerializerOptions.Web)!;
            });
            sum = (page.Reset ? 0 : sum) + page.Inserted.Sum(row => row[1].GetInt64()) - page.Deleted.Sum(row => row[1].GetInt64());
            if (page.IsConsistent) report(sum);
            cursor = page.Cursor;
            await app.DelayAsync(Durations.Request + TimeSpan.FromSeconds(page.RetryAfterSeconds ?? 0));
        }
    }

    private static Task DefineAsync(this FlexApp app, string name, string query, IEnumerable<string> tables, StreamPart part) =>
        app.RequestAsync("Query", async (on, ct) =>
        {
            var statements = on.Services.GetRequiredService<StreamStatements>();
            var definition = new ViewDefinition(query, tables.ToDictionary(table => table)) { Stream = part };
            await statements.CreateAsync((await statements.PlanAsync(new NamedStreamPart(name, definition), ct)).Part, ct);
        });
}
