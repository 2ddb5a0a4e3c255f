namespace Pipeline.EndToEnd.Documentation;

[Trait("Tier", "Quick")]
public sealed class LinksTests
{
    private const string Index = Documents.Manual + "README.md";

    private static readonly string[] s_sourceTypes =
        [".cs", ".csproj", ".props", ".targets", ".js", ".mjs", ".html", ".py", ".toml", ".bicep", ".sh", ".ps1", ".json", ".yml", ".yaml"];

    private static readonly string[] s_sourceFolders = ["functions", "infra", "samples", ".github"];

    [Fact]
    public void Links_WithinTheRepository_LeadToAFileAndHeading() => AssertExist(Documents.All.SelectMany(PageLink.InPage));

    [Fact]
    public void Pages_NamedInMessagesTemplatesAndTheDashboard_ExistWithTheirHeadings()
    {
        var links = Documents.Files.Where(IsSource).Concat(Documents.All)
            .SelectMany(file => PageLink.InText(file, Documents.Text(file))).ToList();

        Assert.Contains(links, link => Path.GetExtension(link.Source) == ".cs");
        Assert.Contains(links, link => Path.GetExtension(link.Source) == ".bicep");
        AssertExist(links);

        static bool IsSource(string file) => file.StartsWith(".ci/", StringComparison.Ordinal)
            || (s_sourceFolders.Contains(file.Split('/')[0]) && s_sourceTypes.Contains(Path.GetExtension(file)));
    }

    [Theory]
    [InlineData("See functions/docs/start/tutorial.md.", true)]
    [InlineData("See functions/docs/start/tutorial.md#load-a-file.", true)]
    [InlineData("<a href=\"functions/docs/start/tutorial.md#missing\">", false)]
    [InlineData("See functions/docs/missing.md.", false)]
    public void Link_InAMessage_IsFoundAndChecked(string message, bool exists) =>
        Assert.Equal(exists, Assert.Single(PageLink.InText("A.cs", message)).Exists());

    [Fact]
    public void Anchors_OfAPage_LeaveOutCommentsInCode() =>
        Assert.Equal("copy--to", Assert.Single(PageLink.AnchorsOf("## `COPY … TO`\n\n```sh\n# comment\n```\n")));

    [Fact]
    public void Index_LinksEveryPage() =>
        Assert.Empty(Documents.InManual().Except(PageLink.InPage(Index).Select(link => link.Target).Append(Index)));

    [Fact]
    public void TableOfContents_ListsEveryPageOnce()
    {
        var listed = Documents.Text(Documents.Manual + "toc.yml").Split("href: ").Skip(1)
            .Select(entry => Documents.Manual + entry.Split('\n')[0].Trim());

        Assert.Equal(Documents.InManual().Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    private static void AssertExist(IEnumerable<PageLink> links)
    {
        var broken = links.Where(link => !link.Exists()).ToList();
        Assert.True(broken.Count == 0, $"These links lead nowhere:\n{string.Join('\n', broken)}");
    }
}
