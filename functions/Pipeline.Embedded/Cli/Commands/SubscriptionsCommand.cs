using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>subscriptions</c>: lists the specs that run when their inputs change; and the commands that manage them.</summary>
internal sealed class SubscriptionsCommand : Verb
{
    public SubscriptionsCommand()
        : base("subscriptions", "List the specs that run whenever one of their inputs changes; or add or delete one")
    {
        Subcommands.Add(new SubscriptionAddCommand());
        Subcommands.Add(new ActionCommand("delete", "Delete a subscription; its jobs are retained",
            new("SUBSCRIPTION") { Description = "The subscription" }, "Subscription {0} was deleted.",
            (client, name, token) => client.DeleteSubscriptionAsync(name, token)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("subscriptions add daily.json", "run a spec whenever a dataset that it reads changes"),
        ("subscriptions", "show their last jobs"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        Answer(context, await app.Client.ListSubscriptionsAsync(context.Interrupted));
    }

    internal static void Answer(CliContext context, SubscriptionList list) => context.AnswerList(
        list, CliJson.Readable.SubscriptionList,
        (writer, all) => CsvText.Write(writer, ["name", "kind", "datasets", "lastTime", "lastJob", "error"], all.Subscriptions,
            one => Row(one, time => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z")),
        TextTable.Of([new("subscription"), new("kind"), new("triggered by"), new("last"), new("job"), new("error")], list.Subscriptions,
            one => Row(one, time => Shown.Moment(time, context.Time.LocalTimeZone)))
            .WithOptional(3, "owner", [.. list.Subscriptions.Select(one => one.Owner)]),
        none: "There are no subscriptions yet; 'subscriptions add SPEC' creates one.");

    private static string[] Row(SubscriptionView one, Func<DateTimeOffset, string> moment) =>
    [
        one.Name, one.Kind ?? "", string.Join(", ", one.Datasets),
        one.LastTime is { } time ? moment(time) : "", one.LastJobId ?? "", one.Error ?? "",
    ];
}

/// <summary><c>subscriptions add SPEC</c>: creates or replaces a subscription.</summary>
internal sealed class SubscriptionAddCommand : Verb
{
    private readonly Argument<string> _spec = CommonArguments.Spec();
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly WorkflowOptions _workflow = new();
    private readonly Option<string?> _name =
        new("--name") { Description = "The subscription's name; default: the spec's name", HelpName = "NAME" };

    public SubscriptionAddCommand()
        : base("add", "Run a spec whenever a dataset that it reads changes; replaces a subscription of the same name")
    {
        Arguments.Add(_spec);
        Options.Add(_set);
        _workflow.AddTo(this);
        Options.Add(_name);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var parameters = QueryFile.Parameters(parsed.GetValue(_set));
        var spec = await SpecFile.ReadAsync(parsed.GetRequiredValue(_spec), context, parameters);
        spec.Expect(stream: false);
        spec = _workflow.Apply(spec, parsed);
        var named = spec.Kind is not null && spec.Document.TryGetProperty("name", out var own) ? own.ToString() : "";
        var name = parsed.GetValue(_name) ?? (JobId.Fault(named) is null ? named : throw new CliException(CliFault.Usage(
            "The spec has no name that a subscription can have.", "Add --name NAME, with letters, digits, '-' and '_'.")));
        await using var app = await context.ConnectAsync();
        spec = await NearbyData.UploadMissingAsync(context, app.Client, spec with { IsQuery = false }); // Its files must not expire.
        SubscriptionsCommand.Answer(context, new SubscriptionList([await app.Client.SubscribeAsync(name, spec.Json, context.Interrupted)]));
        if (app.InProcess)
            context.Note("It starts jobs while an app is running: start 'serve'.");
    }
}
