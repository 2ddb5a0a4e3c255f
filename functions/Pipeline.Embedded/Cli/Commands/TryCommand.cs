using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Cli.Trying;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>try SPEC</c>: runs a few work units of a grid job on this machine, before any volunteer gets one.</summary>
internal sealed class TryCommand : Verb
{
    private const int DefaultUnits = 3;

    private readonly GlobalOptions _globals;
    private readonly Argument<string> _spec = CommonArguments.Spec();
    private readonly Option<int?> _units =
        CommonArguments.Number("--units", "N", $"Run the first N work units [default: {DefaultUnits}]", 1, 10_000);
    private readonly Option<string[]> _unit =
        new("--unit") { Description = "Run this work unit instead, such as u000017", HelpName = "NAME" };

    private readonly Option<string?> _native = new("--native")
    {
        Description = "The natively built program, whose output must equal the module's",
        HelpName = "PROGRAM",
    };

    private readonly Option<string[]> _set = CommonArguments.Set();

    public TryCommand(GlobalOptions globals)
        : base("try", "Run a few work units of a grid job on this machine, and show their rows, error output, time and memory")
    {
        _globals = globals;
        Arguments.Add(_spec);
        foreach (var option in new Option[] { _units, _unit, _native, _set })
            Options.Add(option);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("try samples/collatz/collatz.json", "run the first three work units"),
        ("try samples/collatz/collatz.json --native ./collatz", "compare the module's output with that of a native build"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        _globals.RefuseUrl(parsed,
            "try reads the files of this machine. Remove --url, and put the job's files in a 'data' folder beside its spec.");
        context = new CliContext(context.Environment, context.Settings with { Url = null });
        var selection = Select(parsed);
        var file = await SpecFile.ReadAsync(parsed.GetRequiredValue(_spec), context, QueryFile.Parameters(parsed.GetValue(_set)));
        if (file.Kind != "grid")
            throw new CliException(
                CliFault.Usage("try runs the work units of a spec of kind 'grid'.", "For other jobs, use 'plan' or 'run'."));
        await using (var app = context.ConnectToData())
            await NearbyData.UploadDataAsync(context, app.Client, file);
        var spec = Read(context, DeletedInputs.Exclude(context, file));
        var native = parsed.GetValue(_native) is { } program ? NativeProgram.Find(program, spec, context.Environment.WorkingFolder) : null;
        await using var services = LocalFunctions.BuildServices(context.Settings.App);
        var trial = new Trial(services.GetRequiredService<IObjectStore>(), services.GetRequiredService<Splitter>(), native);
        var display = new TrialDisplay(context);
        try
        {
            display.End(await trial.RunAsync(spec, selection, display.Show, context.Interrupted));
        }
        catch (InvalidDataException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Message), e);
        }
    }

    private UnitSelection Select(ParseResult parsed)
    {
        if (parsed.GetValue(_unit) is not { Length: > 0 } names)
            return new UnitSelection.First(parsed.GetValue(_units) ?? DefaultUnits);
        return parsed.GetValue(_units) is null
            ? new UnitSelection.Named([.. names.Distinct()])
            : throw new CliException(CliFault.Usage("Specify either --units or --unit."));
    }

    private static GridSpec Read(CliContext context, SpecFile file)
    {
        try
        {
            return GridSpec.Read(JobSpec.Parse(file.Json, ["grid"]), context.Environment.GridApplications());
        }
        catch (SpecException e)
        {
            throw new CliException(new CliFault(e.Type, "Invalid spec.", e.Message, ExitCode.InvalidInput) { Errors = e.Faults }, e);
        }
    }
}
