using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>hubs</c>: lists, creates and deletes event hubs.</summary>
internal sealed class HubsCommand : Verb
{
    public HubsCommand()
        : base("hubs", "List event hubs; or create and delete those of the local runtime")
    {
        Subcommands.Add(new ListCommand());
        Subcommands.Add(new CreateCommand());
        Subcommands.Add(new ActionCommand(
            "delete", "Delete a hub and its events", new("HUB") { Description = "The event hub" }, "Hub {0} was deleted.",
            (client, name, token) => client.DeleteHubAsync(name, token)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("hubs", "list the hubs"),
        ("hubs create clicks --partitions 8", "create a hub"),
    ];

    public override Task RunAsync(CliContext context, ParseResult parsed) => ListAsync(context);

    private static async Task ListAsync(CliContext context)
    {
        await using var app = await context.ConnectAsync();
        var list = await app.Client.ListHubsAsync(context.Interrupted);
        var table = TextTable.Of(
            [new("hub"), new("partitions", true), new("events", true), new("streams")], list.Hubs,
            hub => [hub.Name, CsvText.Number(hub.Partitions), Shown.Number(hub.Events), string.Join(", ", hub.Streams)]);
        context.AnswerList(list, CliJson.Readable.HubList, (writer, all) => WriteCsv(writer, all.Hubs), table, none: "There are no hubs.");
    }

    private static void WriteCsv(TextWriter writer, IEnumerable<HubView> hubs) => CsvText.Write(
        writer, ["name", "partitions", "events", "streams"], hubs,
        hub => [hub.Name, CsvText.Number(hub.Partitions), CsvText.Number(hub.Events), string.Join(' ', hub.Streams)]);

    private sealed class ListCommand() : Verb("list", "List the hubs that streams can read")
    {
        public override Task RunAsync(CliContext context, ParseResult parsed) => ListAsync(context);
    }

    private sealed class CreateCommand : Verb
    {
        private readonly Argument<string> _hub = new("HUB") { Description = "The event hub" };
        private readonly Option<int?> _partitions =
            CommonArguments.Number("--partitions", "N", "Number of partitions [default: 4]", 1, 256);
        private readonly Option<int?> _retention = CommonArguments.Number(
            "--retention-hours", "N", "How long events are retained [default: 168]", 1, 24 * 365);

        public CreateCommand()
            : base("create", "Create a hub, unless it exists")
        {
            Arguments.Add(_hub);
            Options.Add(_partitions);
            Options.Add(_retention);
        }

        public override async Task RunAsync(CliContext context, ParseResult parsed)
        {
            await using var app = await context.ConnectAsync();
            var hub = await app.Client.CreateHubAsync(
                parsed.GetRequiredValue(_hub), parsed.GetValue(_partitions), parsed.GetValue(_retention), context.Interrupted);
            context.Answer(
                hub, CliJson.Readable.HubView, (writer, one) => WriteCsv(writer, [one]),
                one => context.Out.WriteLine($"Hub {Shown.Text(one.Name)} has {Shown.Count(one.Partitions, "partition")}."));
        }
    }
}
