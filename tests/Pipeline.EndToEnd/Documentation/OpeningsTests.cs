using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>A feature's page opens with commands and their output, which <see cref="CommandsTests"/> compares with a real run.</summary>
[Trait("Tier", "Quick")]
public sealed partial class OpeningsTests
{
    private const string IndexFolder = "functions/docs";

    private static readonly string[] s_exceptions =
    [
        // These describe no single feature.
        "functions/README.md", "functions/docs/commands.md", "functions/docs/contributing.md", "functions/docs/routes.md",
        "functions/docs/settings.md", "functions/docs/tried.md", "functions/docs/triggers.md", "functions/docs/upgrading.md",
        "functions/docs/statements.md", "tests/README.md",
        // These need Azure.
        "infra/README.md", "infra/RUNBOOKS.md",
        // ServerOpeningsTests has these, which need another server or a client.
        "functions/Pipeline.Embedded.Cluster/README.md", "functions/Pipeline.Postgres/README.md",
        "functions/Pipeline.Streams.Kafka/README.md", "functions/Pipeline.Gateway/README.md",
        // These open with C#. The tests that compile it compare its output.
        "functions/Pipeline.Client/README.md", "functions/Pipeline.Simulation/PROGRAMS.md", "functions/Pipeline.Sql/Extensions/README.md",
        "functions/Pipeline.Batch/Apply/README.md",
        // PythonPackageTests runs this.
        "functions/python/README.md",
        // This needs a browser.
        "functions/Pipeline.Functions/Dashboard/README.md",
    ];

    [Fact]
    public void FeaturePages_BeforeTheirFirstSection_ShowCommandsAndTheirOutput()
    {
        var rows = Documents.Text($"{IndexFolder}/README.md").Split('\n').Where(line => line.StartsWith('|'));
        var pages = rows.SelectMany(row => PageLink().Matches(row))
            .Select(link => Path.Combine(Repository.Root, IndexFolder, link.Groups["path"].Value))
            .Select(path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'))
            .ToList();

        var lacking = pages.Except(s_exceptions).Where(page => !OpensWithOutput(page)).ToList();

        Assert.Empty(s_exceptions.Except(pages));
        Assert.True(lacking.Count == 0, $"These pages do not open with a 'sh' block and its 'text' block:\n{string.Join('\n', lacking)}");
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("\nIt prints:\n\n", true)]
    [InlineData("\nOne line,\nand another.\n\n", false)]
    [InlineData("\n## Another topic\n\n", false)]
    [InlineData("\n```json\n{}\n```\n\n", false)]
    public void TextBlock_AfterCommands_IsTheirOutputOnlyIfItIsNear(string between, bool isOutput)
    {
        var page = $"# Page\n\n```sh\none\ntwo\n```\n{between}```text\nthree\n```\n";

        var shown = ShownOutput.After(MarkdownBlock.Read("a.md", page)[0], page);

        Assert.Equal(isOutput ? "three\n" : null, shown?.Block.Text);
    }

    [Theory]
    [InlineData("took … s\n", "took 1.5 s  \n", true)]
    [InlineData("took … s\n", "took 1\n5 s\n", false)]
    [InlineData("a\n…\nd\n", "a\nb\nc\nd\n", true)]
    [InlineData("a\n…\nd\n", "a\nb\n", false)]
    [InlineData("1.5\n", "125\n", false)]
    [InlineData("a\n", "a\nb\n", false)]
    [InlineData("b\n", "a\nb\n", false)]
    public void Output_OfACommand_MustMatchApartFromEllipses(string shown, string printed, bool matches) =>
        Assert.Equal(matches, new ShownOutput(new MarkdownBlock("a.md", 1, "text", shown)).Matches(printed));

    private static bool OpensWithOutput(string page)
    {
        var opening = Documents.Text(page).Split("\n## ")[0];
        return MarkdownBlock.Read(page, opening).Any(block => block.Language == "sh" && ShownOutput.After(block, opening) is not null);
    }

    [GeneratedRegex(@"\]\((?<path>[^)#]+\.md)[)#]")]
    private static partial Regex PageLink();
}
