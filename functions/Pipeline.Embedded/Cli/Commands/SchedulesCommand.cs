using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>schedules</c>: the schedules of an app, or one; and the verbs about them.</summary>
internal sealed class SchedulesCommand : Verb
{
    private readonly Argument<string?> _schedule = new("SCHEDULE") { Description = "Show this schedule", Arity = ArgumentArity.ZeroOrOne };

    public SchedulesCommand()
        : base("schedules", "List schedules with their next runs and last jobs; or show or manage one")
    {
        Arguments.Add(_schedule);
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
            ScheduleText.Answer(context, await app.Client.GetScheduleAsync(name, context.Interrupted));
        else
            ScheduleText.Answer(context, await app.Client.ListSchedulesAsync(context.Interrupted));

        async Task<bool> ExistsAsync(string schedule) =>
            (await app.Client.ListSchedulesAsync(context.Interrupted)).Schedules.Any(one => one.Name == schedule);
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
