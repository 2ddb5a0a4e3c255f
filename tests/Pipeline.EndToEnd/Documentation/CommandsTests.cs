using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Text;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>Every command of every Markdown file is executed as it is written, in order, by somebody who has just cloned the repository.</summary>
/// <remarks>Where a page shows a command's output (see <see cref="ShownOutput"/>), the command must print it.</remarks>
[Trait("Tier", "Long")]
public sealed class CommandsTests(ITestOutputHelper output)
{
    // The same commands on less data, to save time.
    private static readonly (string File, string Text, string Instead)[] s_lessData =
    [
        ("samples/digits/digits.json", "\"epochs\": 8", "\"epochs\": 1"),
        ("samples/flights-delay/flights-delay.json", "\"epochs\": 4", "\"epochs\": 1"),
        ("samples/flights-delay/flights-federated.json", "\"epochs\": 12", "\"epochs\": 2"),
        ("samples/flights-live/model.json", "\"epochs\": 12", "\"epochs\": 2"),
        ("samples/climate/mountain.json", "\"days\": 15", "\"days\": 0.25"),
        ("samples/gene-search/lambda.json", "\"count\": 2000", "\"count\": 50"),
        ("samples/signal-search/sky.json", "\"samples\": 524288", "\"samples\": 131072"),
        ("samples/signal-search/sky.json", "\"step\": 0.25", "\"step\": 1"),
    ];

    private static readonly (string Text, string Instead)[] s_fewerRows =
    [
        ("--rows 5000000", "--rows 50000"),
        ("--rate 2000 --count 100000", "--count 20000"),
        ("--count 500000", "--count 50000"),
        ("arrived < '2001-01-05'", "arrived < '2001-01-03'"),
        ("between '2001-01-05' and '2001-01-06'", "between '2001-01-03' and '2001-01-04'"),
        ("--speed 1800 --count 5000", "--speed 1800 --count 500"),
        // At the lowest priority, a volunteer would wait for all other tests.
        ("pipeline volunteer ", "pipeline volunteer --normal-priority "),
    ];

    // Of 'UseDevelopmentStorage=true'.
    private const int AzuritePort = 10000;

    // The comment of a command that must end with an error.
    private const string Fails = "# fails";

    // The comment of a command that reads what is still being written: a person would try again, too.
    private const string Awaited = "# after a few seconds";
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    // These need nothing of the other documents, and take as long as those: another newcomer reads them at the same time.
    private static readonly string[] s_apart =
        ["samples/gene-search/", "samples/retail/", "samples/signal-search/", "samples/trading/", "samples/traffic/"];

    // These run native programs, which a server rejects by default, or show all that an app has. Each gets a new clone without a server.
    private static readonly string[] s_alone =
    [
        "functions/docs/guides/program-files.md", "functions/docs/guides/run-programs.md", "functions/docs/operate/backup.md",
        "functions/docs/operate/erasure.md", "functions/docs/operate/event-hubs.md", "functions/docs/operate/scheduling.md",
        "functions/docs/operate/single-machine.md", "functions/docs/operate/users.md",
    ];

    private readonly ConcurrentDictionary<string, bool> _done = new();
    private readonly ConcurrentQueue<string> _failures = new();

    // Each group is a test, so that it has a timeout of its own.
    private enum PageGroup { SamplesAndSpecs, Guides, Statements, Alone, Other }

    [Fact]
    public Task Commands_OfSamplesAndPagesWithSpecs_Work() => CheckAsync(PageGroup.SamplesAndSpecs, ExecuteAndPlanSpecsAsync);

    [Fact]
    public Task Commands_OfGuides_Work() => CheckAsync(PageGroup.Guides, ExecuteOnOneServerAsync);

    [Fact]
    public Task Commands_OfStatements_Work() => CheckAsync(PageGroup.Statements, ExecuteOnOneServerAsync);

    [Fact]
    public Task Commands_OfPagesWithoutAServer_Work() => CheckAsync(PageGroup.Alone, ExecuteEachPageAloneAsync);

    [Fact]
    public Task Commands_OfOtherPages_Work() => CheckAsync(PageGroup.Other, ExecuteOnOneServerAsync);

    private static PageGroup GroupOf(string page)
    {
        if (s_alone.Contains(page))
            return PageGroup.Alone;
        // A spec may name the tables of its page, and those of the samples.
        var hasSpec = Documents.Blocks.Any(block => block.File == page && block.Language == "json");
        if (hasSpec || !page.StartsWith(Documents.Manual, StringComparison.Ordinal))
            return PageGroup.SamplesAndSpecs;
        return page[Documents.Manual.Length..].Split('/')[0] switch
        {
            "guides" => PageGroup.Guides,
            "sql" => PageGroup.Statements,
            _ => PageGroup.Other,
        };
    }

    private async Task CheckAsync(PageGroup group, Func<IEnumerable<MarkdownBlock>, Task> execute)
    {
        Requires.That(!OperatingSystem.IsWindows(), "The commands are for a Unix shell.");
        await NodeTools.InstallAsync();
        var blocks = Documents.Blocks.Where(block => block.Language is "sh" or "bash" && block.File != TutorialTests.Page).ToList();
        if (Environment.GetEnvironmentVariable("PIPELINE_PAGES") is { Length: > 0 } pages)
        {
            blocks.RemoveAll(block => !pages.Split(',').Any(part => block.File.Contains(part, StringComparison.Ordinal)));
            execute = ExecuteEachPageAloneAsync;
        }
        Assert.NotEmpty(blocks);
        await execute(blocks.Where(block => GroupOf(block.File) == group));
        Assert.True(_failures.IsEmpty, $"{_failures.Count} of the documented commands do not work:\n\n{string.Join("\n\n", _failures)}");
    }

    private async Task ExecuteOnOneServerAsync(IEnumerable<MarkdownBlock> blocks)
    {
        await using var newcomer = new Newcomer();
        await ExecuteAsync(newcomer, blocks, startsServer: true);
    }

    private async Task ExecuteEachPageAloneAsync(IEnumerable<MarkdownBlock> blocks)
    {
        foreach (var page in blocks.GroupBy(block => block.File))
        {
            _done.Clear();
            await using var newcomer = new Newcomer();
            await ExecuteAsync(newcomer, page, startsServer: !s_alone.Contains(page.Key));
        }
    }

    private async Task ExecuteAndPlanSpecsAsync(IEnumerable<MarkdownBlock> all)
    {
        await using Newcomer one = new(), other = new();
        var blocks = all.ToLookup(block => s_apart.Any(folder => block.File.StartsWith(folder, StringComparison.Ordinal)));
        await Task.WhenAll(ExecuteAsync(one, blocks[false]), ExecuteAsync(other, blocks[true]));
        // The data that they name has come with the commands, to one of the two.
        foreach (var block in Documents.Blocks.Where(block => block.Language == "json"))
        {
            var spec = SpecJson.Parse(Encoding.UTF8.GetBytes(block.Text));
            if (await one.PlanAsync(spec) is { } problem && await other.PlanAsync(spec) is not null)
                _failures.Enqueue($"{block.File}:{block.Line}: the spec is refused:\n{problem}");
        }
    }

    private async Task ExecuteAsync(Newcomer newcomer, IEnumerable<MarkdownBlock> blocks, bool startsServer = false)
    {
        newcomer.Prepare();
        foreach (var (file, text, instead) in s_lessData)
            newcomer.Edit(file, text, instead);
        if (startsServer)
            await newcomer.ServeAsync("pipeline serve");
        foreach (var block in blocks)
            await ExecuteAsync(newcomer, ShellCommand.In(block), ShownOutput.After(block, Documents.Text(block.File)));
    }

    private async Task ExecuteAsync(Newcomer newcomer, IReadOnlyList<ShellCommand> commands, ShownOutput? shown)
    {
        var begun = new List<(ShellCommand Command, PipelineCommand Process)>();
        var variables = "";
        foreach (var command in commands)
        {
            var watch = Stopwatch.StartNew();
            try
            {
                if (shown is not null && command == commands[^1])
                    Report(await RunAsync(newcomer, command, variables, shown));
                else if (command.Program.Count == 0)
                    variables += $"{command.Text}\n";
                else
                    Report(await ExecuteAsync(newcomer, command, variables, begun));
            }
            catch (Exception e) when (e is Xunit.Sdk.XunitException or InvalidOperationException)
            {
                _failures.Enqueue($"{command}\n{e.Message}");
            }

            void Report(string result) => output.WriteLine($"{command} {result} ({watch.Elapsed.TotalSeconds:0.0} s)");
        }
        foreach (var (command, process) in begun)
            Expect(command, await newcomer.LeaveAsync(process), command.Pipeline is ["runner", ..] ? 0 : 130);
        await newcomer.ServeAsUsualAsync();
    }

    private async Task<string> ExecuteAsync(Newcomer newcomer, ShellCommand command, string variables, List<(ShellCommand, PipelineCommand)> begun)
    {
        if (command.Program is ["npx", "azurite", ..])
        {
            Requires.That(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().All(taken => taken.Port != AzuritePort), $"A documented command starts Azurite on port {AzuritePort}, which another program has.");
            // It is not ours: how it ends is of no interest, and may take minutes.
            await newcomer.Begin(command.Text).OutLineAsync("Azurite Table service is successfully listening");
            return "listens";
        }
        if (command.Program[0] is "cat" or "curl" or "eval" or "mkdir" or "printf")
            return await RunAsync(newcomer, command, variables);
        if (command.Pipeline is not { } words)
            return CommandRules.Check(command);
        var said = string.Join(' ', words);
        if (words[0] is "serve" or "run" or "plan" or "generate" or "doctor" && !command.SetsVariables && !_done.TryAdd(words[0] == "serve" ? $"{newcomer.Folder}: {said}" : said, true))
            return "was executed already";
        if (words[0] == "serve")
        {
            await newcomer.ServeAsync(command.Text, untilTheEndOfTheBlock: command.SetsVariables);
            return "is up";
        }
        if (CommandRules.IsEndless(words))
        {
            var process = newcomer.Begin(command.Text);
            if (words.Contains("--watch"))
            {
                await process.OutLineAsync("");
                Expect(command, await newcomer.LeaveAsync(process), 130);
                return "showed something, and left";
            }
            begun.Add((command, process));
            return "runs until the end of the block";
        }
        return await RunAsync(newcomer, command, variables);
    }

    private async Task<string> RunAsync(Newcomer newcomer, ShellCommand command, string variables, ShownOutput? shown = null)
    {
        var text = s_fewerRows.Aggregate(command.Text, (all, less) => all.Replace(less.Text, less.Instead, StringComparison.Ordinal));
        var mustFail = command.Text.Contains(Fails, StringComparison.Ordinal);
        var outcome = await newcomer.RunAsync(variables + text);
        if (command.Text.Contains(Awaited, StringComparison.Ordinal))
        {
            var waited = Stopwatch.StartNew();
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
            while (IsPending() && waited.Elapsed < s_timeout && await timer.WaitForNextTickAsync())
                outcome = await newcomer.RunAsync(variables + text);
        }
        if (mustFail ? outcome.ExitCode == 0 : outcome.ExitCode != 0)
            return Fail(command, outcome, $"ended with {outcome.ExitCode}");
        if (shown is not null && !shown.Matches(outcome))
            return Fail(command, outcome, $"did not print the block at line {shown.Block.Line}");
        return "ended well";

        // A table that is missing gives 3 or 5.
        bool IsPending() => outcome.ExitCode is 3 or 5 || (outcome.ExitCode == 0 && shown is not null && !shown.Matches(outcome));
    }

    private void Expect(ShellCommand command, PipelineCommand.Outcome outcome, int exitCode)
    {
        if (outcome.ExitCode != exitCode)
            Fail(command, outcome, $"ended with {outcome.ExitCode} instead of {exitCode}");
    }

    private string Fail(ShellCommand command, PipelineCommand.Outcome outcome, string reason)
    {
        _failures.Enqueue($"{command}\n{reason}.\n--- out\n{Tail(outcome.Out)}\n--- error\n{Tail(outcome.Error)}");
        return "FAILED";

        static string Tail(string text) => text.Length > 2_000 ? "…" + text[^2_000..] : text;
    }
}
