using System.CommandLine;
using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>subject</c>: what is kept of a person.</summary>
internal sealed class SubjectCommand : Verb
{
    public SubjectCommand()
        : base("subject", "Export or erase all data stored about a person")
    {
        Subcommands.Add(new SubjectExportCommand());
        Subcommands.Add(new SubjectForgetCommand());
        Subcommands.Add(new SubjectVerifyCommand());
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("subject export email=anna@example.org", "export every row with this value to an archive"),
        ("subject forget email=anna@example.org customer=4711", "erase every row with one of these values, and save the report"),
        ("subject verify report.json", "verify a report's signature"),
    ];

    public override Task RunAsync(CliContext context, ParseResult parsed) =>
        throw new CliException(CliFault.Usage("Specify a subcommand: subject export, subject forget or subject verify."));
}

/// <summary><c>subject export COLUMN=VALUE</c>: all rows of somebody as an archive.</summary>
internal sealed class SubjectExportCommand : Verb
{
    private readonly SubjectArguments _who = new("The archive to write [default: ID.zip]");

    public SubjectExportCommand()
        : base("export", "Export every row with a given value to a zip archive of JSON lines") => _who.AddTo(this);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var id = await _who.RunAsync(context, parsed, app, "export");
        await _who.SaveAsync(context, parsed, $"{id}.zip", target => app.Client.SaveSubjectExportAsync(id, target, context.Interrupted));
        SubjectText.Answer(context, await app.Client.GetSubjectReportAsync(id, context.Interrupted));
    }
}

/// <summary><c>subject forget COLUMN=VALUE</c>: erases somebody, and gives the report.</summary>
internal sealed class SubjectForgetCommand : Verb
{
    private readonly SubjectArguments _who = new("The report to write [default: ID.json]");

    public SubjectForgetCommand()
        : base("forget", "Erase every row with a given value, including in earlier versions, and save a signed report") => _who.AddTo(this);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var id = await _who.RunAsync(context, parsed, app, "forget");
        var report = await app.Client.GetSubjectReportAsync(id, context.Interrupted);
        await _who.SaveAsync(context, parsed, $"{id}.json", target => JsonSerializer.SerializeAsync(target, report, CliJson.Readable.SignedSubjectReport, context.Interrupted));
        SubjectText.Answer(context, report);
    }
}

/// <summary><c>subject verify REPORT</c>: whether a report is as it was signed.</summary>
internal sealed class SubjectVerifyCommand : Verb
{
    private readonly Argument<string> _file = new("REPORT") { Description = "A report written by 'subject forget'" };

    public SubjectVerifyCommand()
        : base("verify", "Verify a report's signature") => Arguments.Add(_file);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_file);
        byte[] report;
        try
        {
            report = await PortableFile.ReadAllBytesAsync(Path.GetFullPath(file, context.Environment.WorkingFolder), context.Interrupted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {file}: {e.Message}"), e);
        }

        await using var app = await context.ConnectAsync();
        if (await app.Client.VerifySubjectReportAsync(report, context.Interrupted) is not { Valid: true, Id: var id })
            throw new CliException(CliFault.Unhealthy($"{file} has an invalid signature: it was modified, or created by another app.", "Get the report from the job again: pipeline jobs --kind subject"));
        context.Out.WriteLine($"The report of job {id} has a valid signature.");
    }
}

/// <summary>Whom <c>subject</c> looks for, and where the answer goes.</summary>
internal sealed class SubjectArguments(string saved)
{
    private readonly Argument<string[]> _match = new("COLUMN=VALUE")
    {
        Description = "A column and this person's value in it; repeat for differently named columns",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string?> _save = new(ResultOutput.Save) { Description = saved, HelpName = "FILE" };

    public void AddTo(Command verb)
    {
        verb.Arguments.Add(_match);
        verb.Options.Add(_save);
    }

    /// <summary>Runs the job to its end.</summary>
    public async Task<string> RunAsync(CliContext context, ParseResult parsed, AppConnection app, string action)
    {
        var started = await app.Client.StartSubjectAsync(action, parsed.GetRequiredValue(_match), context.Interrupted);
        if (action == "forget") Prompting.PromptHistory.Erase(context, parsed.GetRequiredValue(_match));
        return (await JobRunner.WaitOrCancelAsync(context, app, started.Id)).Id;
    }

    /// <summary>Writes a file.</summary>
    public async Task SaveAsync(CliContext context, ParseResult parsed, string usual, Func<Stream, Task> write)
    {
        var file = parsed.GetValue(_save) ?? usual;
        try
        {
            await using (var target = File.Create(Path.GetFullPath(file, context.Environment.WorkingFolder)))
                await write(target);
            context.Note($"Saved to {file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot write {file}: {e.Message}"), e);
        }
    }
}
