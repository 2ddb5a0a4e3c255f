using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>schedules</c>: the schedules of an app, or one; and the verbs about them.</summary>
internal sealed class SchedulesCommand : Verb
{
    private readonly Argument<string?> _schedule =
        new("SCHEDULE") { Description = "Show this schedule and its runs", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> _runs = new("--runs") { Description = "List only the schedule's last 50 runs, in any format" };

    public SchedulesCommand()
        : base("schedules", "List schedules with their next runs and last jobs; or show or manage one")
    {
        Arguments.Add(_schedule);
        Options.Add(_runs);
        Subcommands.Add(Act("pause", "Pause a schedule: it starts no jobs until it is resumed", "was paused", (client, name, token) =>
            client.PauseScheduleAsync(name, token)));
        Subcommands.Add(Act("resume", "Resume a paused schedule from its next scheduled time", "was resumed", (client, name, token) => client.ResumeScheduleAsync(name, token)));
        Subcommands.Add(new ScheduleRunCommand());
        Subcommands.Add(Act("delete", "Delete a schedule; its jobs are retained", "was deleted", (client, name, token) =>
            client.DeleteScheduleAsync(name, token)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("schedules", "show scheduled jobs, and why any did not run"), ("schedules run daily-report --wait", "run a schedule's job now"), ("schedules pause daily-report", "start no jobs until it is resumed")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_schedule) is { } name && (name != "list" || await ExistsAsync(name)))
            await ShowAsync(context, app.Client, name, parsed.GetValue(_runs));
        else if (parsed.GetValue(_runs))
            throw new CliException(CliFault.Usage("--runs needs the name of a schedule."));
        else
            ScheduleText.Answer(context, await app.Client.ListSchedulesAsync(context.Interrupted));

        async Task<bool> ExistsAsync(string schedule) =>
            (await app.Client.ListSchedulesAsync(context.Interrupted)).Schedules.Any(one => one.Name == schedule);
    }

    private static async Task ShowAsync(CliContext context, PipelineClient client, string name, bool onlyRuns)
    {
        if (onlyRuns)
        {
            ScheduleText.Answer(context, await client.ListScheduleRunsAsync(name, context.Interrupted));
            return;
        }

        var schedule = await client.GetScheduleAsync(name, context.Interrupted);
        ScheduleText.Answer(context, schedule);
        if (schedule.Last is null || context.Settings.Output != OutputFormat.Table) return;
        ScheduleText.WriteRecent(context, await client.ListScheduleRunsAsync(name, context.Interrupted));
    }

    private static ActionCommand Act(string verb, string description, string done, Func<PipelineClient, string, CancellationToken, Task> act) =>
        new(verb, description, new("SCHEDULE") { Description = "The schedule" }, $"Schedule {{0}} {done}.", act);
}

/// <summary><c>schedules run SCHEDULE</c>: starts a job of a schedule now, and gives its id.</summary>
internal sealed class ScheduleRunCommand : Verb
{
    private readonly Argument<string> _schedule = new("SCHEDULE") { Description = "The schedule" };
    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the job ends; the exit code reflects the outcome" };

    public ScheduleRunCommand()
        : base("run", "Run a schedule's job now, with dates based on the current time")
    {
        Arguments.Add(_schedule);
        Options.Add(_wait);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync(startsPrograms: parsed.GetValue(_wait));
        await StartedJob.ShowAsync(context, app, await app.Client.RunScheduleAsync(parsed.GetRequiredValue(_schedule), context.Interrupted), parsed.GetValue(_wait));
    }
}
