using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>A link to a file of the repository.</summary>
/// <param name="Source">The file that has the link.</param>
/// <param name="Target">The path below the repository that it leads to.</param>
/// <param name="Anchor">The heading there; empty for none.</param>
internal sealed partial record PageLink(string Source, string Target, string Anchor)
{
    public bool Exists() =>
        Path.Exists(Path.Combine(Repository.Root, Target)) && (Anchor == "" || AnchorsOf(Documents.Text(Target)).Contains(Anchor));

    /// <summary>The relative links of a Markdown file.</summary>
    public static IEnumerable<PageLink> InPage(string page) =>
        from link in MarkdownLink().Matches(Documents.Text(page))
        let path = link.Groups["path"].Value
        let target = path == "" ? page : Documents.PathOf(Path.Combine(Repository.Root, Path.GetDirectoryName(page)!, path))
        select new PageLink(page, target, link.Groups["anchor"].Value);

    /// <summary>The pages that a text names by their path from the root of the repository, as messages and comments do.</summary>
    public static IEnumerable<PageLink> InText(string file, string text) =>
        PagePath().Matches(text).Select(link => new PageLink(file, link.Groups["path"].Value, link.Groups["anchor"].Value));

    /// <summary>The anchors of a page's headings, as GitHub derives them.</summary>
    public static IEnumerable<string> AnchorsOf(string markdown) =>
        Heading().Matches(FencedBlock().Replace(markdown, ""))
            .Select(heading => Punctuation().Replace(heading.Groups["title"].Value, "").Replace(' ', '-').ToLowerInvariant());

    [GeneratedRegex(@"\]\((?!https?:)(?<path>[^)#]*)(#(?<anchor>[^)]*))?\)")]
    private static partial Regex MarkdownLink();

    [GeneratedRegex(@"(?<![\w/.-])(?<path>(functions|infra|samples|tests)/[\w./-]+\.md)\b(#(?<anchor>[\w-]+))?")]
    private static partial Regex PagePath();

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex FencedBlock();

    [GeneratedRegex("^#+ (?<title>.*)", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
