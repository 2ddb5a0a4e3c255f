using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>release</c>: totals that other regions may have; and the verbs about them.</summary>
internal sealed class ReleaseCommand : Verb
{
    private readonly Argument<string?> _release = new("RELEASE") { Description = "Show this release", Arity = ArgumentArity.ZeroOrOne };

    public ReleaseCommand()
        : base("release", "List, show or approve releases: totals of region-restricted data that other regions may read")
    {
        Arguments.Add(_release);
        Subcommands.Add(new ReleaseApplyCommand());
        Subcommands.Add(new ActionCommand(
            "delete", "Revoke a release: no region can read its totals afterwards", new("RELEASE") { Description = "The release" },
                "Release {0} was deleted.", (client, name, token) => client.DeleteReleaseAsync(name, token)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("release apply visits-by-ward.json", "approve a release"), ("release visits-by-ward", "show its remaining budget")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_release) is { } name)
            ReleaseText.Answer(context, await app.Client.GetReleaseAsync(name, context.Interrupted));
        else
            ReleaseText.Answer(context, await app.Client.ListReleasesAsync(context.Interrupted));
    }
}

/// <summary><c>release apply FILE</c>: approves a release.</summary>
internal sealed class ReleaseApplyCommand : Verb
{
    private readonly Argument<string> _file = new("FILE") { Description = "Release file, or - for standard input" };
    private readonly Option<string?> _name = new("--name")
    {
        Description = "Release name [default: the name in the file, or the file name]",
        HelpName = "NAME",
    };
    private readonly Option<bool> _changeBudget = new("--change-budget") { Description = "Change the budget shared by all releases of the dataset" };

    public ReleaseApplyCommand()
        : base("apply", "Approve a release, replacing any release with the same name")
    {
        Arguments.Add(_file);
        Options.Add(_name);
        Options.Add(_changeBudget);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_file);
        var release = await SpecFile.ReadAsync(file, context);
        var name = parsed.GetValue(_name) ?? StreamApplyCommand.NameOf(release, file);
        await using var app = await context.ConnectAsync();
        ReleaseText.Answer(context, await app.Client.ApproveReleaseAsync(name, release.Json, parsed.GetValue(_changeBudget), context.Interrupted));
    }
}
