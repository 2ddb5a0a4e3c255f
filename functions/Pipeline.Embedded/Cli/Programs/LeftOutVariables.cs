using System.Text.RegularExpressions;
using Pipeline.Commands;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Names the user's variables that staged tasks do not get. A reused result must not depend on what its spec lacks.</summary>
internal static partial class LeftOutVariables
{
    public static void Note(CliContext context, CommandSpec spec, bool isInProcess)
    {
        // Another process has its own PATH.
        var passed = isInProcess ? spec.Env.Keys.Concat(ProgramEnvironment.Minimal().Keys) : spec.Env.Keys;
        var names = context.Environment.VariableNames().Except(passed, ProgramEnvironment.Names).Where(name => !OfSession().IsMatch(name));
        if (!spec.InPlace && string.Join(", ", names.Order(StringComparer.Ordinal)) is [_, ..] list)
            context.Note($"The tasks lack these variables of yours, unless you add --env NAME=VALUE or --in-place: {Shown.Text(list)}");
    }

    // Those of shells, terminals, desktops and Pipeline itself.
    [GeneratedRegex(
        "^(?:(?:OLD)?PWD|SHLVL|SHELL|HOME|HOSTNAME|USER|LOGNAME|MAIL|EDITOR|PAGER|DISPLAY|COLUMNS|LINES|PS1)$"
        + "|^(?:_|TERM|XDG_|SSH_|DBUS_|GNOME_|VSCODE_|LESS|TMUX|DOTNET_|PIPELINE)|COLOR", RegexOptions.IgnoreCase)]
    private static partial Regex OfSession();
}
