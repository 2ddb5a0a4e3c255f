using System.CommandLine;
using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Monitoring;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>logs ID</c>: a job's log.</summary>
internal sealed class LogsCommand : Verb
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private readonly Argument<string> _id = CommonArguments.Id();
    private readonly Option<bool> _follow = new("--follow", "-f") { Description = "Print new entries until the job ends" };
    private readonly Option<int?> _top = CommonArguments.Number(
        "--top", "N", $"Max entries to show; the newest are shown [default: {JobLogFunctions.DefaultTop}]", 1, JobLogFunctions.MaxTop);

    public LogsCommand()
        : base("logs", "Show a job's log: each task with its instance, duration and error")
    {
        Arguments.Add(_id);
        Options.Add(_follow);
        Options.Add(_top);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (id, top, follow) =
            (parsed.GetRequiredValue(_id), parsed.GetValue(_top) ?? JobLogFunctions.DefaultTop, parsed.GetValue(_follow));
        if (follow && context.Settings.Output is not (OutputFormat.Table or OutputFormat.Json))
            throw new CliException(CliFault.Usage("--follow prints text, or one JSON object per line with --output json."));
        await using var app = await context.ConnectAsync(startsPrograms: follow);
        var log = await app.Client.GetJobLogAsync(id, top, context.Interrupted);
        if (log.Truncated)
            context.Note("Older entries are not shown; raise --top to see them.");
        if (!follow)
        {
            JobLogText.Answer(context, log);
            return;
        }

        var printed = new HashSet<(string, TaskState?)>();
        while (true)
        {
            foreach (var entry in log.Entries.Where(entry => printed.Add((entry.Id, entry.Status))))
            {
                context.Out.Writer.WriteLine(context.Settings.Output == OutputFormat.Json
                    ? JsonSerializer.Serialize(entry, CliJson.Compact.JobLogEntry)
                    : JobLogText.Line(entry, context.Time.LocalTimeZone));
            }
            await context.Out.Writer.FlushAsync(context.Interrupted);
            if (log.Entries[^1].Id == JobLogEntry.EndId)
                return;
            await Task.Delay(s_pollInterval, context.Time, context.Interrupted);
            log = await app.Client.GetJobLogAsync(id, top, context.Interrupted);
        }
    }
}
