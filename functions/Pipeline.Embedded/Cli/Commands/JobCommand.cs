using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>job ID</c>: one job.</summary>
internal sealed class JobCommand : Verb
{
    private readonly Argument<string> _id = CommonArguments.Id();
    private readonly Option<bool> _watch = new("--watch", "-w")
    {
        Description = "Follow progress until the job ends; the exit code reflects the outcome",
    };

    public JobCommand()
        : base("job", "Show a job: its status, output and error, and the steps of a workflow")
    {
        Arguments.Add(_id);
        Options.Add(_watch);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var id = parsed.GetRequiredValue(_id);
        await using var app = await context.ConnectAsync(startsPrograms: parsed.GetValue(_watch));
        var job = parsed.GetValue(_watch)
            ? await JobRunner.WaitAsync(context, app, id)
            : await app.Client.GetJobAsync(id, context.Interrupted);
        JobText.Answer(context, job);
        await WorkflowText.ShowAsync(context, app.Client, job);
        await ModelText.NoteAsync(context, app.Client, job);
        JobText.Warn(context, job.Output?.Warnings);
    }
}
