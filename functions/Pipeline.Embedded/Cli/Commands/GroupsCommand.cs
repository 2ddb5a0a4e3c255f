using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>groups</c>: the groups that grants can name.</summary>
internal sealed class GroupsCommand : Verb
{
    public GroupsCommand()
        : base("groups", "List groups of users; or change or delete them")
    {
        Subcommands.Add(new GroupChangeCommand("add", "Add members to a group, or create it", members => new(Add: members)));
        Subcommands.Add(new GroupChangeCommand("remove", "Remove members from a group", members => new(Remove: members)));
        Subcommands.Add(new ActionCommand(
            "delete", "Delete a group and its grants", Group(), "Group {0} and its grants were deleted.",
            (client, name, ct) => client.DeleteGroupAsync(name, ct)));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("groups add people anna", "add a user to a group"), ("groups remove people anna", "remove her from it")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        Show(context, await app.Client.ListGroupsAsync(context.Interrupted));
    }

    internal static Argument<string> Group() => new("GROUP") { Description = "The group" };

    internal static void Show(CliContext context, GroupView[] groups)
    {
        context.AnswerList(
            groups, CliJson.Readable.GroupViewArray, (writer, all) => CsvText.Write(writer, ["name", "members"], all, Cells),
            TextTable.Of([new("name"), new("members")], groups, Cells), "No groups. Create one with 'groups add GROUP MEMBER'.");

        static string[] Cells(GroupView group) => [group.Name, string.Join(", ", group.Members)];
    }
}

/// <summary><c>groups add</c> and <c>groups remove</c>.</summary>
internal sealed class GroupChangeCommand : Verb
{
    private readonly Argument<string> _group = GroupsCommand.Group();
    private readonly Argument<string[]> _members =
        new("MEMBER") { Description = "Users, entra:NAME, or group:entra:OBJECT_ID", Arity = ArgumentArity.OneOrMore };

    private readonly Func<string[], GroupChange> _change;

    public GroupChangeCommand(string name, string description, Func<string[], GroupChange> change)
        : base(name, description)
    {
        _change = change;
        Arguments.Add(_group);
        Arguments.Add(_members);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var change = _change(parsed.GetRequiredValue(_members));
        await using var app = await context.ConnectAsync();
        GroupsCommand.Show(context, [await app.Client.ChangeGroupAsync(parsed.GetRequiredValue(_group), change, context.Interrupted)]);
    }
}
