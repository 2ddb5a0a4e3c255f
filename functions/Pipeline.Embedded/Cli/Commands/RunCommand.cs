using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>run SPEC</c>: everything from the spec to the rows.</summary>
internal sealed class RunCommand : Verb
{
    private readonly Argument<string> _spec = CommonArguments.Spec();
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly WorkflowOptions _workflow = new();
    private readonly Option<bool> _replaceData = CommonArguments.ReplaceData();
    private readonly ResultOutput _output = new();
    private readonly TableOptions _table = new();
    private readonly Option<int?> _volunteers = CommonArguments.Number("--volunteers", "N", "For a grid job: number of volunteers to run in this process", 1, JobVolunteers.Most);
    private readonly Option<string?> _events = new("--events")
    {
        Description = "For a stream: the input events, in the formats and with the options of 'send'",
        HelpName = "FILE",
    };
    private readonly EventOptions _made;

    public RunCommand()
        : base("run", "Run a job to completion, or a stream over given events, and show the result; missing datasets are uploaded from the data folder near the spec")
    {
        Arguments.Add(_spec);
        Options.Add(_set);
        _workflow.AddTo(this);
        Options.Add(_replaceData);
        _output.AddTo(this);
        _table.AddTo(this, briefly: true);
        Options.Add(_volunteers);
        Options.Add(_events);
        _made = new EventOptions("--events FILE", _table);
        _made.AddTo(this, briefly: true);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("run samples/batch/flights-by-month.json", "run a job in this process and show its rows"),
        ("run report.sql --save report.xlsx", "run a query and write its rows to an Excel workbook"),
        ("run samples/trading/vwap.json --generate trades --count 500000", "run a stream over generated ticks and show its latest windows"),
        ("run samples/gene-search/lambda.json --volunteers 2", "run a grid job with two volunteers"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_spec);
        var spec = await SpecFile.ReadAsync(file, context, QueryFile.Parameters(parsed.GetValue(_set)), _table.Lines(parsed));
        spec = _workflow.Apply(spec, parsed);
        if (parsed.GetValue(_replaceData))
            spec = spec with { Updates = DataUpdates.All };
        if (spec.IsStream)
            await RunStreamAsync(context, parsed, file, spec);
        else
            await RunJobAsync(context, parsed, spec);
    }

    private async Task RunJobAsync(CliContext context, ParseResult parsed, SpecFile spec)
    {
        if ((parsed.GetValue(_events) is not null ? _events : _made.Given(parsed)) is { } given)
            throw new CliException(CliFault.Usage($"{given.Name} only applies to streams, but this spec is a job."));
        if (parsed.GetValue(_volunteers) is not null && spec.Kind is not "grid" && !spec.Steps.Any(step => step.Kind is "grid"))
            throw new CliException(CliFault.Usage("--volunteers only applies to grid jobs, but this spec is another kind of job."));
        var target = _output.Read(context, parsed);
        if (spec.IsQuery)
            await QueryRunner.RunAsync(context, spec with { Text = _table.Read(parsed) }, target);
        else
            await JobRunner.RunAsync(context, spec.Once(), target, parsed.GetValue(_volunteers));
    }

    private async Task RunStreamAsync(CliContext context, ParseResult parsed, string file, SpecFile spec)
    {
        if (parsed.GetValue(_volunteers) is not null)
            throw new CliException(CliFault.Usage("--volunteers only applies to grid jobs, but this spec is a stream."));
        if (file == "-" && parsed.GetValue(_events) == "-")
            throw new CliException(CliFault.Usage("Standard input cannot supply both the spec and the events."));
        if (spec.Document.TryGetProperty("topic", out _))
            throw new CliException(CliFault.Usage(
                "'run' sends events to a hub, but this stream reads a Kafka topic.", "Start it with 'stream apply', while 'serve' runs."));
        var send = _made.Read(context, parsed, parsed.GetValue(_events));
        var name = StreamApplyCommand.NameOf(spec, file);
        await using var app = await context.ConnectAsync();
        // Before there is a stream that could get no events.
        await using var hubs = HubConnection.Of(context, app);
        await TorchDownload.EnsureAsync(context, app, spec);
        await NearbyData.UploadMissingAsync(context, app.Client, spec);
        var stream = await app.Client.PutStreamAsync(name, spec.Json, cancellationToken: context.Interrupted);
        await new StreamRunner(context, app, stream).RunAsync(() => send(stream.Hub, hubs));
        var rows = _output.Read(context, parsed).Top ?? StreamCommand.UsualRows;
        StreamCommand.Answer(context, await new StreamWatcher(app.Client, name, rows).AskAsync(context.Interrupted), rows);
        context.Note($"Stream {name} and its results are retained: see 'stream {name}', or delete it with 'stream delete {name}'.");
    }
}
