using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.EndToEnd.Streams;
using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>The manual's SQL functions and stream sink, in a running app.</summary>
public sealed class OwnCodeTests
{
    [Fact]
    public async Task Stream_WithOwnFunctionsAndAnOwnSink_WritesItsRows()
    {
        SqlFunctions.AddScalar("net", (double gross, double rate) => gross / (1 + rate));
        SqlFunctions.AddTable("words", (string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        using var folder = new TemporaryFolder();
        await using var host = await EmbeddedHost.StartAsync(new EmbeddedHostOptions
        {
            Root = folder["app"],
            Url = new Uri("http://127.0.0.1:0"),
            LogLevel = LogLevel.Warning,
            Configure = (builder, configuration) =>
            {
                PipelineApp.Configure(builder, configuration);
                builder.Services.AddSingleton<IStreamSinkKind>(new FolderSinkKind(folder.Path));
            },
        });
        using var http = new HttpClient { BaseAddress = host.BaseAddress };
        http.DefaultRequestHeaders.Add("x-functions-key", host.FunctionKey);
        await TradeStream.PutAsync(http, "own",
            TradeStream.Spec("select value, net(price, 1) from trades, words(symbol)", """ "sinks": [{ "folder": "alerts" }] """));

        await TradeStream.SendAsync(host.Services,
            [new(Encoding.UTF8.GetBytes("""{"id":1,"symbol":"a b","price":5,"time":"2026-01-31T12:00:00Z"}"""), "a")]);

        var lines = await Poll.UntilAsync(
            () => Task.FromResult(Directory.CreateDirectory(folder["alerts"]).GetFiles().Select(file => file.FullName)
                .SelectMany(File.ReadLines).Order(StringComparer.Ordinal).ToList()),
            found => found.Count == 2);
        Assert.Equal(["[\"a\",2.5]", "[\"b\",2.5]"], lines);
        ShownOutput.FirstOf("functions/docs/guides/custom-sinks.md").AssertMatches(string.Join('\n', lines));

        const string Page = "functions/docs/guides/sql-functions.md";
        var query = ShellCommand.In(Documents.Blocks.First(block => block is { File: Page, Language: "console" }))[0].Pipeline![1];
        using var answer = await http.PostAsync("api/query?format=csv", new StringContent(query));
        ShownOutput.FirstOf(Page).AssertMatches(await answer.Content.ReadAsStringAsync());
    }
}

public sealed class FolderSinkKind(string root) : IStreamSinkKind
{
    private static readonly SpecTable Table = new();
    private static readonly SpecField<string?> Folder = Table.Choice("folder", ["alerts", "reports"], "The folder.", required: true);

    public string Field => "folder";

    public SpecTable Fields => Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context) =>
        reader.Read(Folder) is { } folder ? new FolderSink(Path.Combine(root, folder)) : null;
}

public sealed class FolderSink(string folder) : IStreamSink
{
    private readonly StreamOutputReader _rows = new();

    // Residency policies refuse streams whose rows leave the app.
    public string LeavesBy => "a folder";

    public async Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken)
    {
        var from = output.Origin;
        var name = $"{from.Stream}-{from.Generation}-{from.Place}-{from.Commit}.jsonl";
        var lines = await _rows.ReadAsync(output, cancellationToken).ToListAsync(cancellationToken);
        await File.WriteAllLinesAsync(Path.Combine(Directory.CreateDirectory(folder).FullName, name), lines, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _rows.Dispose();
        return ValueTask.CompletedTask;
    }
}
