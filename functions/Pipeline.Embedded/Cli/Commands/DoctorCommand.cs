using System.CommandLine;
using Pipeline.Embedded.Cli.Doctor;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>doctor</c>: looks whether everything is there that the app needs, and says what to do where it is not.</summary>
internal sealed class DoctorCommand : Verb
{
    private readonly Option<int?> _port = CommonArguments.Number("--port", "PORT", $"Port that serve will use [default: {ServeCommand.UsualPort}]", 1, 65535);

    private readonly Option<int?> _timeout = CommonArguments.Number(
        "--timeout", "SECONDS", "With --url: how long to wait for the job, upload and stream [default: 110]", 1, 3600);

    public DoctorCommand()
        : base("doctor", "Check ports, storage, keys, libraries, settings and limits, and suggest fixes; with --url, check a remote app")
    {
        Options.Add(_port);
        Options.Add(_timeout);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("doctor", "check whether the app can run on this machine; no data is changed"),
        ("doctor --url https://my-app.azurewebsites.net --key KEY",
            "check a deployment end to end, with a temporary job, upload and stream"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var timeout = parsed.GetValue(_timeout) is { } seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
        var report = context.Settings.Url is { } url
            ? new DoctorReport(await DeploymentChecks.RunAsync(context, url, timeout))
            : await Physician.ExamineAsync(context, parsed.GetValue(_port) ?? ServeCommand.UsualPort, context.Environment.Machine(), context.Interrupted);
        context.Answer(report, CliJson.Readable.DoctorReport, DoctorText.WriteCsv, one => DoctorText.Write(context.Out, one));
        if (report.Faults > 0)
            throw new CliException(CliFault.Unhealthy(DoctorText.Summary(report)));
    }
}
