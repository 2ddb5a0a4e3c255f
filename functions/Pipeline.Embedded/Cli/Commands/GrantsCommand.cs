using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Governance;
using GrantView = Pipeline.Storage.GrantView;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>grants</c>: who may read and change what.</summary>
internal sealed class GrantsCommand : Verb
{
    private readonly Option<string?> _on = new("--on") { HelpName = "NAME", Description = "Only this object, and its schema" };
    private readonly Option<string?> _to = new("--to") { HelpName = "NAME", Description = "Only what applies to this user or group" };
    private readonly Option<string?> _type = TypeOption();

    public GrantsCommand()
        : base("grants", "List owners and grants; or grant and revoke privileges")
    {
        Options.Add(_on);
        Options.Add(_type);
        Options.Add(_to);
        Subcommands.Add(new GrantChangeCommand("add", "grant", "Grant a privilege; the first grant closes the object to others"));
        Subcommands.Add(new GrantChangeCommand("revoke", "revoke", "Revoke a privilege; the object stays closed"));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("grants add select hr.staff anna", "let a user read a table"),
        ("grants add modify hr people --type schema", "let a group write in a schema"),
        ("grants --on hr.staff", "show who may use a table"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        Show(context, await app.Client.ListGrantsAsync(
            parsed.GetValue(_type), parsed.GetValue(_on), parsed.GetValue(_to), context.Interrupted));
    }

    internal static Option<string?> TypeOption() =>
        new("--type") { HelpName = "TYPE", Description = "The object's type: schema, model or connection [default: a table or view]" };

    private static void Show(CliContext context, GrantView[] grants)
    {
        string[] columns = ["type", "name", "grantee", "privilege", "grantor", "opens"];
        var table = TextTable.Of([.. columns.Select(name => new TextTable.Column(name))], grants, Cells);
        context.AnswerList(
            grants, CliJson.Readable.GrantViewArray, (writer, all) => CsvText.Write(writer, columns, all, Cells), table, "No grants.");
        foreach (var warning in grants.Select(grant => grant.Warning).OfType<string>().Distinct()) context.Note(Shown.Text(warning));

        static string[] Cells(GrantView grant) =>
            [grant.Type, grant.Name, grant.Grantee, grant.Privilege, grant.Grantor ?? "", string.Join(", ", grant.Opens)];
    }
}

/// <summary><c>grants add</c> and <c>grants revoke</c>.</summary>
internal sealed class GrantChangeCommand : Verb
{
    private readonly Argument<string> _privilege = new("PRIVILEGE") { Description = "select, modify or all" };
    private readonly Argument<string> _object = new("OBJECT") { Description = "A table or a view, or the name of what --type says" };
    private readonly Argument<string[]> _grantees =
        new("GRANTEE") { Description = "Users, groups, or public", Arity = ArgumentArity.OneOrMore };

    private readonly Option<string?> _type = GrantsCommand.TypeOption();
    private readonly string _action;

    public GrantChangeCommand(string name, string action, string description)
        : base(name, description)
    {
        _action = action;
        Arguments.Add(_privilege);
        Arguments.Add(_object);
        Arguments.Add(_grantees);
        Options.Add(_type);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var request = new GrantRequest(
            _action, parsed.GetRequiredValue(_object), parsed.GetRequiredValue(_grantees),
            parsed.GetRequiredValue(_privilege).ToLowerInvariant(), parsed.GetValue(_type));
        await using var app = await context.ConnectAsync();
        var result = await app.Client.ChangeGrantsAsync(request, context.Interrupted);
        foreach (var notice in result.Notices.DefaultIfEmpty($"The grants on {request.Name} were changed."))
            context.Note(Shown.Text(notice));
    }
}
