using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Sending;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>send HUB</c>: events for an event hub, from files or made up.</summary>
internal sealed class SendCommand : Verb
{
    private readonly Argument<string> _hub = new("HUB") { Description = "The event hub" };
    private readonly Argument<string?> _file = new("FILE")
    {
        Description = "A file that 'upload' reads as a table, or a folder of Parquet files; - for lines from standard input",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly TableOptions _table = new();
    private readonly EventOptions _events;
    private readonly Option<string?> _connection = new("--connection") { Description = "Event Hubs connection string [default: that of the local app]. Env: EventHubsConnection.", HelpName = "STRING" };

    public SendCommand()
        : base("send", "Send events to an event hub: from a file, replayed at their original speed, or generated")
    {
        Arguments.Add(_hub);
        Arguments.Add(_file);
        _events = new EventOptions("FILE", _table);
        _events.AddTo(this);
        Options.Add(_connection);
        _table.AddTo(this, hasLines: false);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("send trades --generate trades --rate 20000 --count 1000000 --seed 7", "send generated ticks at a steady rate"),
        ("send events clicks.jsonl --partition-key user", "send a file of JSON lines"),
        ("send flights samples/data/flights --time date --speed 3600 --partition-key origin", "replay one hour of rows per second"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var hub = parsed.GetRequiredValue(_hub);
        var send = _events.Read(context, parsed, parsed.GetValue(_file));
        await using var connection = await HubConnection.OpenAsync(context, parsed.GetValue(_connection));
        var outcome = await send(hub, connection);
        context.Answer(
            outcome, CliJson.Readable.SendOutcome,
            (writer, one) => CsvText.Write(
                writer, ["hub", "events", "bytes", "seconds"], [one],
                o => [o.Hub, CsvText.Number(o.Events), CsvText.Number(o.Bytes), o.Seconds.ToString(CultureInfo.InvariantCulture)]),
            one => context.Out.WriteLine(
                $"{Shown.Text(one.Hub)}: {Shown.Count(one.Events, "event")}, {ByteSize.Format(one.Bytes)} in {Shown.Duration(TimeSpan.FromSeconds(one.Seconds))}"));
        if (connection.InProcess)
            context.Note("The hub retains the events. Streams process them while an app is running: start 'serve'.");
    }
}
