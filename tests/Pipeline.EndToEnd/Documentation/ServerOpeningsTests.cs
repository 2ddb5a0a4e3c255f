using System.Text.RegularExpressions;
using Confluent.Kafka;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Postgres;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>Follows the first commands of the pages that need another server, with the test's server in place of the page's.</summary>
[Trait("Tier", "Long")]
public sealed partial class ServerOpeningsTests
{
    [Fact]
    public async Task Postgres_WithThreeOrders_PrintsWhatThePageShows()
    {
        using var database = new TestDatabase();
        database.Run("create table orders (id int primary key, status text)");
        database.Run("insert into orders values (1, 'paid'), (2, 'open'), (3, 'paid')");
        await FollowAsync("functions/docs/guides/postgres-databases.md", database.ConnectionString);
    }

    [Fact]
    public async Task Kafka_WithThreeRecords_PrintsWhatThePageShows()
    {
        using var mock = new ProducerBuilder<Null, string>([new("test.mock.num.brokers", "1")]).SetLogHandler((_, _) => { }).Build();
        foreach (var page in new[] { "/", "/cart", "/" })
            await mock.ProduceAsync("visits", new Message<Null, string> { Value = $$"""{"page": "{{page}}"}""" });
        using var admin = new DependentAdminClientBuilder(mock.Handle).Build();
        var broker = admin.GetMetadata(TimeSpan.FromMinutes(1)).Brokers[0];
        await FollowAsync("functions/docs/guides/kafka.md", $"{broker.Host}:{broker.Port}");
    }

    [Fact]
    public async Task Cluster_OnAzurite_PrintsWhatThePageShows()
    {
        await NodeTools.InstallAsync();
        await using var azurite = await AzuriteAccount.StartAsync(NodeTools.Folder, CancellationToken.None);
        await FollowAsync("functions/docs/operate/cluster.md", azurite.ConnectionString);
    }

    [Fact]
    public async Task Gateway_WithPsql_PrintsWhatThePageShows()
    {
        (await ClientPrograms.RunAsync("psql", "--version")).Expect(0);
        await FollowAsync("functions/docs/guides/sql-clients.md", server: "");
    }

    [Fact]
    public async Task CreateType_WithPsql_PrintsWhatThePageShows()
    {
        (await ClientPrograms.RunAsync("psql", "--version")).Expect(0);
        await FollowAsync("functions/docs/sql/create-type.md", server: "");
    }

    [Fact]
    public async Task Mpi_WithMpich_PrintsWhatThePageShows()
    {
        const string Page = "functions/docs/guides/mpi.md";
        var programs = Path.Combine(Environment.GetEnvironmentVariable("PIPELINE_TEST_PROGRAMS") ?? "", "bin");
        Requires.That(File.Exists(Path.Combine(programs, "mpicc")), "This test needs MPICH in PIPELINE_TEST_PROGRAMS: see .ci/tools.txt.");
        await using var newcomer = new Newcomer();
        newcomer.Prepare();
        var commands = ShellCommand.In(Documents.Blocks.First(block => block.File == Page));
        // conda's mpicc does not record where its library is.
        var setup = $"export MPICH_CC=cc LD_RUN_PATH=\"{programs}/../lib\" "
            + $"PATH=\"{programs}:$PATH\" PIPELINE_TEST_PATH=\"{programs}:$PIPELINE_TEST_PATH\"";
        var steps = commands.SkipLast(1).Select(command => $"{command.Text} >&2").Prepend(setup).Append(commands[^1].Text);

        var outcome = await newcomer.RunAsync(string.Join(" && ", steps));

        ShownOutput.FirstOf(Page).AssertMatches(outcome.Expect(0).Out);
    }

    // The server is the value of the setting that the page exports.
    private static async Task FollowAsync(string page, string server)
    {
        Requires.That(!OperatingSystem.IsWindows(), "The commands are for a Unix shell.");
        await using var newcomer = new Newcomer();
        newcomer.Prepare();
        var commands = ShellCommand.In(Documents.Blocks.First(block => block.File == page));
        var setting = "";
        var sqlPort = "";
        foreach (var command in commands.SkipLast(1).Where(command => command.Program is not ["npx", "azurite", ..]))
        {
            if (command.Program is ["export", var assignment])
                setting = $"{assignment.Split('=')[0]}='{server}'";
            else if (command.Pipeline is ["serve", ..])
                await ServeAsync(command);
            else
                (await newcomer.RunAsync($"{setting} {command.Text}")).Expect(0);
        }

        var last = $"PATH=$PATH:$PIPELINE_TEST_CLIENTS/bin {setting} {Port().Replace(commands[^1].Text, sqlPort)}";
        await Poll.UntilAsync(async () => (await newcomer.RunAsync(last)).Expect(0).Out, ShownOutput.FirstOf(page).Matches);

        async Task ServeAsync(ShellCommand command)
        {
            var app = newcomer.Begin($"{setting} {Port().Replace(command.Text, "0")}");
            await app.OutLineAsync("Serving ");
            if (command.Words.Contains("--postgres-port"))
                sqlPort = (await app.OutLineAsync("PostgreSQL endpoint: ")).Split('/')[2].Split(':')[^1];
        }
    }

    [GeneratedRegex("(?<=-port )[0-9]+")]
    private static partial Regex Port();
}
