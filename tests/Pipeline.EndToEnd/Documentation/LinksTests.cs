using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Documentation;

[Trait("Tier", "Quick")]
public sealed partial class LinksTests
{
    [Fact]
    public void Links_WithinTheRepository_LeadToAFileAndHeading()
    {
        var links = Documents.All.SelectMany(file => Link().Matches(Documents.Text(file)).Select(link => (File: file, Link: link)));

        Assert.Empty(links.Where(found => !Exists(found.File, found.Link)).Select(found => $"{found.File}: {found.Link}").ToList());
    }

    private static bool Exists(string file, Match link)
    {
        var (from, anchor) = (Path.Combine(Repository.Root, file), link.Groups["anchor"].Value);
        var target = link.Groups["path"].Value is { Length: > 0 } path ? Path.Combine(Path.GetDirectoryName(from)!, path) : from;
        return Path.Exists(target) && (anchor == "" || File.ReadLines(target).Any(line => line.StartsWith('#') && Anchor(line) == anchor));
    }

    // As GitHub derives it.
    private static string Anchor(string heading) =>
        Punctuation().Replace(heading.TrimStart('#', ' '), "").Replace(' ', '-').ToLowerInvariant();

    [GeneratedRegex(@"\]\((?!https?:)(?<path>[^)#]*)(#(?<anchor>[^)]*))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
