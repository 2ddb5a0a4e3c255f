using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>users</c>: who has a key of their own; and the verbs about them.</summary>
internal sealed class UsersCommand : Verb
{
    public UsersCommand()
        : base("users", "List users with their own keys; or add, change or remove them")
    {
        Subcommands.Add(new UserAddCommand());
        Subcommands.Add(new UserRoleCommand());
        Subcommands.Add(new UserRenewCommand());
        Subcommands.Add(new UserRemoveCommand());
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("users add anna --role submitter --expires 90d", "give Anna a key for 90 days"), ("users renew anna --grace 0s", "replace a compromised key immediately"), ("users remove anna", "revoke Anna's access")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        UserText.Answer(context, await app.Client.ListUsersAsync(context.Interrupted));
    }

    /// <summary>A note for each schedule and subscription that pauses when a user may no longer start jobs.</summary>
    /// <remarks>Read before the change, as operators can remove themselves. A failure must not prevent the change.</remarks>
    internal static async Task<List<string>> PauseNotesAsync(PipelineClient client, string user, CancellationToken ct)
    {
        try
        {
            var schedules = (await client.ListSchedulesAsync(ct)).Schedules
                .Where(one => IsUser(one.Owner) && one.Status == ScheduleState.Active)
                .Select(one => $"Schedule {Shown.Text(one.Name)} will pause. Submit its spec again to become its owner.");
            var subscriptions = (await client.ListSubscriptionsAsync(ct)).Subscriptions
                .Where(one => IsUser(one.Owner) && one.PauseReason is null)
                .Select(one => $"Subscription {Shown.Text(one.Name)} will pause. Add it again to become its owner.");
            return [.. schedules, .. subscriptions];
        }
        catch (CliException e)
        {
            return [$"Cannot list the user's schedules and subscriptions: {Shown.Text(e.Message)}"];
        }

        bool IsUser(string? owner) => string.Equals(owner, UserStore.Prefix + user, StringComparison.OrdinalIgnoreCase);
    }

    internal static Argument<string> User() => new("USER") { Description = "The user" };

    internal static Option<string?> Expires() => new("--expires") { Description = "Key expiry: a date such as 2027-01-31 (UTC), or a duration such as 90d [default: never]", HelpName = "DATE" };
}

/// <summary><c>users add USER</c>: gives somebody a key.</summary>
internal sealed class UserAddCommand : Verb
{
    private readonly Argument<string> _user = new("USER") { Description = "A name for the audit log: letters, digits, '.', '-', '_' and '@'" };
    private readonly Option<string> _role = new("--role") { Description = $"The user's role: {string.Join(", ", AccessSettings.RoleWords)}", HelpName = "ROLE", DefaultValueFactory = _ => "reader" };
    private readonly Option<string?> _expires = UsersCommand.Expires();

    public UserAddCommand()
        : base("add", "Add a user and show their key (once only)")
    {
        Arguments.Add(_user);
        Options.Add(_role);
        _role.CompletionSources.Add([.. AccessSettings.RoleWords]);
        Options.Add(_expires);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        UserText.Answer(context, await app.Client.AddUserAsync(parsed.GetRequiredValue(_user), parsed.GetRequiredValue(_role), parsed.GetValue(_expires), context.Interrupted));
    }
}

/// <summary><c>users role USER ROLE</c>: changes what somebody may do.</summary>
internal sealed class UserRoleCommand : Verb
{
    private readonly Argument<string> _user = UsersCommand.User();
    private readonly Argument<string> _role = new("ROLE") { Description = $"The user's role: {string.Join(", ", AccessSettings.RoleWords)}" };

    public UserRoleCommand()
        : base("role", "Change a user's role; the key is unchanged")
    {
        Arguments.Add(_user);
        Arguments.Add(_role);
        _role.CompletionSources.Add([.. AccessSettings.RoleWords]);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var pauses = await UsersCommand.PauseNotesAsync(app.Client, parsed.GetRequiredValue(_user), context.Interrupted);
        var user = await app.Client.SetUserRoleAsync(parsed.GetRequiredValue(_user), parsed.GetRequiredValue(_role), context.Interrupted);
        context.Note($"User {Shown.Text(user.Name)} now has the role {user.Role}.");
        if (AccessSettings.RoleOf(user.Role) is Role.Reader or Role.Analyst)
            pauses.ForEach(note => context.Note(note));
    }
}

/// <summary><c>users renew USER</c>: gives somebody a new key.</summary>
internal sealed class UserRenewCommand : Verb
{
    private readonly Argument<string> _user = UsersCommand.User();
    private readonly Option<string?> _expires = UsersCommand.Expires();
    private readonly Option<string?> _grace = new("--grace") { Description = "Grace period for the previous key; 0s for none [default: 1d]", HelpName = "TIME" };

    public UserRenewCommand()
        : base("renew", "Issue a new key for a user and show it (once only)")
    {
        Arguments.Add(_user);
        Options.Add(_expires);
        Options.Add(_grace);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        UserText.Answer(context, await app.Client.RenewUserAsync(parsed.GetRequiredValue(_user), parsed.GetValue(_expires), parsed.GetValue(_grace), context.Interrupted));
    }
}

/// <summary><c>users remove USER</c>: revokes a user's keys, and names what will pause.</summary>
internal sealed class UserRemoveCommand : Verb
{
    private readonly Argument<string> _user = UsersCommand.User();
    private readonly Option<string?> _successor = new("--reassign-to")
    {
        Description = "The user or group that becomes the owner of their schemas, tables and views",
        HelpName = "NAME",
    };

    public UserRemoveCommand()
        : base("remove", "Remove a user and revoke their key. The name cannot be used again")
    {
        Arguments.Add(_user);
        Options.Add(_successor);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var name = parsed.GetRequiredValue(_user);
        await using var app = await context.ConnectAsync();
        var pauses = await UsersCommand.PauseNotesAsync(app.Client, name, context.Interrupted);
        var successor = parsed.GetValue(_successor);
        var owned = successor is null ? await OwnedObjects.DescribeAsync(app.Client, name, context.Interrupted)
            : await OwnedObjects.ReassignAsync(app.Client, name, successor, context.Interrupted);
        await app.Client.RemoveUserAsync(name, context.Interrupted);
        context.Note($"User {Shown.Text(name)} was removed. The key is no longer accepted.");
        foreach (var note in pauses.Concat(owned)) context.Note(note);
    }
}
