using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Cli;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>A <c>text</c> block that shows what the last command of the block before it prints.</summary>
/// <param name="Block">The text. An ellipsis is any text within a line; alone in its line, it is any number of lines.</param>
/// <param name="IsStandardError">Whether the line that introduces the block says "standard error".</param>
internal sealed record ShownOutput(MarkdownBlock Block, bool IsStandardError = false)
{
    /// <summary>The output that follows a block of commands after at most one line of prose, or null.</summary>
    public static ShownOutput? After(MarkdownBlock commands, string markdown)
    {
        var next = MarkdownBlock.Read(commands.File, markdown).FirstOrDefault(block => block.Line > commands.Line);
        if (next is not { Language: "text" })
            return null;
        var afterClosingFence = commands.Line + commands.Text.Count(c => c == '\n');
        var openingFence = next.Line - 2;
        var lines = markdown.ReplaceLineEndings("\n").Split('\n');
        var prose = lines[afterClosingFence..openingFence].Where(line => !string.IsNullOrWhiteSpace(line)).ToList();
        if (prose.Count > 1 || prose.Any(line => line.StartsWith('#')))
            return null;
        return new ShownOutput(next, prose.Any(line => line.Contains("standard error", StringComparison.Ordinal)));
    }

    /// <summary>The first output that a page shows.</summary>
    public static ShownOutput FirstOf(string page) => new(Documents.Blocks.First(block => block.File == page && block.Language == "text"));

    public void AssertMatches(string printed) => Assert.True(Matches(printed), $"{Block.File}:{Block.Line} is not the output:\n{printed}");

    /// <summary>Whether a command has printed this. Of a command that has failed, a page shows the error.</summary>
    public bool Matches(PipelineCommand.Outcome outcome) => Matches(IsStandardError || outcome.ExitCode != 0 ? outcome.Error : outcome.Out);

    /// <summary>Whether this is all of a text, apart from spaces at the ends of lines.</summary>
    public bool Matches(string printed)
    {
        var pattern = string.Concat(Lines(Block.Text).Select(LinePattern));
        return Regex.IsMatch(string.Concat(Lines(printed).Select(line => line + "\n")), $@"\A{pattern}\z");
    }

    private static string LinePattern(string line) =>
        line == "…" ? @"(?:.*\n)*" : Regex.Escape(line).Replace("…", ".*", StringComparison.Ordinal) + @"\n";

    private static IEnumerable<string> Lines(string text) =>
        text.ReplaceLineEndings("\n").Trim('\n').Split('\n').Select(line => line.TrimEnd());
}
