using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>cluster</c>: the members of a cluster, or the tasks of a job with their members.</summary>
internal sealed class ClusterCommand : Verb
{
    private readonly Option<string?> _job =
        new("--job") { Description = "List this job's tasks and the members that ran them", HelpName = "ID" };
    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", "Maximum number of tasks [default: 100]", 1, 10_000);

    private readonly Option<string?> _moveHubs = new("--move-hubs")
    {
        Description = "Start empty event hubs on this member in place of lost ones, and resume the streams with their state",
        HelpName = "MEMBER",
    };

    public ClusterCommand()
        : base("cluster", "List the members of a cluster with their roles, versions and running tasks")
    {
        Options.Add(_job);
        Options.Add(_top);
        Options.Add(_moveHubs);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("cluster", "show which members are up, and what they run"), ("cluster --job daily-report", "show where a job's tasks ran")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        if (context.Settings.Url is null && RootClaim.Served(context.Settings.Root) is null)
        {
            throw new CliException(CliFault.Conflict(
                $"No member is running on {context.Settings.Root}.",
                "Start one with 'serve --cluster', or name one with --root DIR or --url URL."));
        }

        if (parsed.GetValue(_moveHubs) is not null && parsed.GetValue(_job) is not null)
            throw new CliException(CliFault.Usage("Use either --move-hubs or --job."));
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_moveHubs) is { } member)
            ClusterText.Answer(context, await app.Client.MoveHubsAsync(member, context.Interrupted));
        else if (parsed.GetValue(_job) is { } job)
            ClusterText.Answer(context, await app.Client.ListJobTasksAsync(job, parsed.GetValue(_top), context.Interrupted));
        else
            ClusterText.Answer(context, await app.Client.GetClusterAsync(context.Interrupted));
    }
}
