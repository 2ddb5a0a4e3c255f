using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Prompting;
using Pipeline.Embedded.Hosting;
using Pipeline.Tests.Storage;
using PrettyPrompt.Consoles;

namespace Pipeline.Tests.Cli;

/// <summary>Queries one after the other: typed at the prompt, or from standard input.</summary>
public sealed class QuerySessionTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public QuerySessionTests()
    {
        File.WriteAllText(_folder["sales.csv"], "region,amount\nnorth,5\nsouth,7\n");
        Directory.CreateDirectory(_folder["exports"]);
        File.WriteAllText(_folder["exports", "old sales.csv"], "region,year\nnorth,2025\n");
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task StandardInput_SeveralQueries_RunInTheirOrder()
    {
        var run = await RunAsync("select 1 as a; -- and\nselect sum(amount) as b\nfrom 'sales.csv';\nselect $day as c");

        Assert.Equal((0, "a\n1\nb\n12\nc\n2026-12-01\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task StandardInput_QueryThatFails_EndsTheRun()
    {
        var run = await RunAsync("select 1 as a; select nope from 'sales.csv'; select 2 as b;");

        Assert.Equal((ExitCode.InvalidInput, "a\n1\n"), (run.ExitCode, run.Out));
        Assert.Contains("\"nope\" not found", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-- nothing;\n")]
    public async Task StandardInput_WithoutAQuery_SaysWhereToGiveOne(string input)
    {
        var run = await RunAsync(input);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains("--file FILE", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prompt_TerminalWithoutASize_ReadsPlainLines()
    {
        var terminal = Adjust(new TypedKeys("") { BufferWidth = 0 }, "select nope;\nselect 42\nas n;\n");

        var run = WithPlainLineEnds(await CliRun.OfAsync(terminal, "query", "--output", "csv", "--quiet"));

        Assert.Equal((0, "n\n42\n"), (run.ExitCode, run.Out));
        Assert.StartsWith("pipeline> ", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prompt_LinesErrorsAndCommands_GoOnUntilItEnds()
    {
        var run = await TypeAsync("select 42\ras n;\rselect nope;\r.tabels\r.tables\rselect 7 as m; select 8 as o;\r\u0004");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.StartsWith("n\n42\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("'sales.csv'", run.Out, StringComparison.Ordinal);
        Assert.EndsWith("m\n7\no\n8\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("\"nope\"", run.Error, StringComparison.Ordinal);
        Assert.Contains("Did you mean '.tables'?", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prompt_TabTwice_CompletesAndUpBringsBackWhatRanBefore()
    {
        Assert.Equal("sum(amount)\n12\n", (await TypeAsync("select sum(amount) from 'sal\t\t;\r\u0004")).Out);

        Assert.Equal("sum(amount)\n12\n", (await TypeAsync("↑\r\u0004")).Out);
    }

    [Theory]
    [InlineData("select |", "select", "sum(")]
    [InlineData("select re| from 'sales.csv'", "region")]
    [InlineData("select s.| from 'sales.csv' s", "region", "amount")]
    [InlineData("select ye| from 'exports/old sales.csv'", "year")]
    [InlineData("select * from |", "'sales.csv'")]
    [InlineData("select * from 'exp|")]
    [InlineData("select * from 'exports/|", "'exports/old sales.csv'")]
    [InlineData("select * from t where region = 'no|")]
    [InlineData(".t|", ".tables")]
    public async Task Complete_APlace_HasWhatMayStandThere(string text, params string[] expected)
    {
        using var client = LocalFunctions.Connect(new EmbeddedHostOptions { Root = _folder[".pipeline"] });
        var caret = text.IndexOf('|', StringComparison.Ordinal);

        var found = await new SqlCompletion(new NearbyTables(client, _folder.Path)).FindAsync(text.Remove(caret, 1), caret, default);

        Assert.Equal(expected, found.Where(expected.Contains));
        Assert.True(expected.Length > 0 || found.Count == 0, string.Join(' ', found));
    }

    private async Task<CliRun> RunAsync(string input) => WithPlainLineEnds(await CliRun.OfAsync(Adjust(null, input), "query", "--set", "day=2026-12-01", "--output", "csv", "--quiet"));

    private async Task<CliRun> TypeAsync(string keys) => WithPlainLineEnds(await CliRun.OfAsync(Adjust(new TypedKeys(keys), ""), "query", "--output", "csv", "--quiet"));

    private static CliRun WithPlainLineEnds(CliRun run) => run with { Out = run.Out.ReplaceLineEndings("\n") };

    private Func<CliEnvironment, CliEnvironment> Adjust(IConsole? console, string input) => environment => environment with
    {
        WorkingFolder = _folder.Path,
        OpenInput = () => CliRun.Text(input),
        PromptConsole = console is null ? null : () => console,
        Variable = name => name == "HOME" ? _folder.Path : null,
    };
}
