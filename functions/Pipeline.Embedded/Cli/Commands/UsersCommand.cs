using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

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
        Subcommands.Add(new ActionCommand(
            "remove", "Remove a user and revoke their key", User(), "User {0} was removed. The key is no longer accepted.", (client, name, token) => client.RemoveUserAsync(name, token)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("users add anna --role submitter --expires 90d", "give Anna a key for 90 days"), ("users renew anna --grace 0s", "replace a compromised key immediately"), ("users remove anna", "revoke Anna's access")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        UserText.Answer(context, await app.Client.ListUsersAsync(context.Interrupted));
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
        var user = await app.Client.SetUserRoleAsync(parsed.GetRequiredValue(_user), parsed.GetRequiredValue(_role), context.Interrupted);
        context.Note($"User {Shown.Text(user.Name)} now has the role {user.Role}.");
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
