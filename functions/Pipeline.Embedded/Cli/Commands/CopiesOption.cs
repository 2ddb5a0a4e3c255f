using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>--all</c>: whether a list has the automatic copies of local files. CSV and JSON, which scripts read, always do.</summary>
internal sealed class CopiesOption : Option<bool>
{
    public CopiesOption()
        : base("--all") => Description = "Also list the automatic copies of queried files, as CSV and JSON always do";

    public static void NoteHidden(CliContext context, int count)
    {
        if (count > 0) context.Note($"Not shown: the automatic copies of {Shown.Count(count, "queried file")}. --all lists them.");
    }

    public bool HidesCopies(CliContext context, ParseResult parsed) =>
        !parsed.GetValue(this) && context.Settings.Output == OutputFormat.Table;
}
