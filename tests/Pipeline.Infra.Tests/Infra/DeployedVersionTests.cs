using System.Text.RegularExpressions;
using System.Xml.Linq;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>The manual lists exactly the versions that only a deployment resolves, each with evidence of its release.</summary>
public sealed class DeployedVersionTests
{
    private const string Page = "functions/docs/internals/deployed-versions.md";
    private const string PackagePrefix = "Microsoft.Azure.Functions.";
    private const string Template = "functions/clients/Pipeline.Templates/pipeline-app";

    private static readonly string[] s_projects =
        ["functions/Pipeline.Azure/Pipeline.Azure.csproj", $"{Template}/src/MyApp.Azure/MyApp.Azure.csproj"];

    // The tests restore these in their central versions.
    private static readonly string[] s_restoredByTests = ["libtorch-cpu-linux-x64", "Microsoft.ML.OnnxRuntime"];

    [Fact]
    public void Versions_ThatOnlyADeploymentResolves_AreThoseOfTheList()
    {
        var listed = Rows().SelectMany(cells => cells[1].Split(", ").Select(version => $"{cells[0].Trim('`')} {version.Trim('`')}"));
        var (inList, inFiles) = (listed.ToHashSet(), NamedVersions().Concat(ConditionalPackages()).ToHashSet());

        Assert.True(
            inList.SetEquals(inFiles),
            $"{Page} lacks [{string.Join(", ", inFiles.Except(inList))}], and no file has [{string.Join(", ", inList.Except(inFiles))}].");
    }

    [Fact]
    public void Rows_OfTheList_HaveEvidence() => Assert.All(Rows(), cells => Assert.True(cells is [_, _, .., { Length: > 0 }], cells[0]));

    private static IEnumerable<string[]> Rows() => Repository.Read(Page).Split('\n')
        .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]);

    private static IEnumerable<string> NamedVersions()
    {
        var files = Repository.Files(".bicep", ".md", ".yaml", ".targets", ".props")
            .Where(file => file != Page).ToLookup(Path.GetExtension);
        string[] publish = ["functions/Pipeline.Azure/Publish.props"];
        var hooks = Directory.GetFiles(Path.Combine(Repository.Root, "infra", "hooks"));
        return
        [
            .. Find(publish, @"'true'"">(?<version>[^<]+)</EventHubsExtensionVersion>", "Worker.Extensions.EventHubs"),
            .. Find(publish, @"-p:EventHubsExtensionVersion=(?<version>\S+)", "Worker.Extensions.EventHubs"),
            .. Find(s_projects, "<(?<name>AzureFunctionsVersion)>(?<version>[^<]+)<"),
            .. Find(files[".bicep"], @"'(?<name>Microsoft\.\w+)/[\w/]+@(?<version>[^']+)'"),
            .. Find(files[".bicep"], @"runtime: \{\s+name: '(?<name>[^']+)'\s+version: '(?<version>[^']+)'"),
            .. Find(["azure.yaml", $"{Template}/azure.yaml"], @"(?<name>azd): ""[>= ]*(?<version>[^""]+)"""),
            .. Find(files[".md"], @"(?<name>Core Tools) (?<version>\d+(\.\d+)+)"),
            .. Find(hooks, @"graph\.microsoft\.com/(?<version>[\w.]+)", "Microsoft Graph"),
            .. Find([".github/workflows/azure-dev.yml"], @"uses: (?<name>\S+)@(?<version>\S+)"),
            .. Find(["host.json"], @"""(?<name>extensionBundle)""[^}]+""version"": ""(?<version>[^""]+)"""),
            .. Find(
                [".devcontainer/devcontainer.json", .. files[".yaml"], .. files[".targets"], .. files[".props"]],
                @"(image""?: ""?|<ContainerBaseImage>)(\w+(\.\w+)+/)?(?!pipeline:)(?<name>[\w/-]+):(?!latest)(?<version>[\w.-]+)"),
        ];
    }

    private static IEnumerable<string> Find(IEnumerable<string> files, string pattern, string? name = null) => files
        .SelectMany(file => Regex.Matches(Repository.Read(file), pattern))
        .Select(match => $"{name ?? match.Groups["name"].Value} {match.Groups["version"].Value}");

    // An ordinary build does not restore a package whose reference has a condition.
    private static IEnumerable<string> ConditionalPackages()
    {
        var central = XDocument.Parse(Repository.Read("Directory.Packages.props")).Descendants("PackageVersion")
            .ToDictionary(package => (string)package.Attribute("Include")!, package => (string)package.Attribute("Version")!);
        return
            from project in s_projects
            from reference in XDocument.Parse(Repository.Read(project)).Descendants("PackageReference")
            where reference.AncestorsAndSelf().Attributes("Condition").Any()
            let name = (string)reference.Attribute("Include")!
            let version = (string?)(reference.Attribute("Version") ?? reference.Attribute("VersionOverride")) ?? central[name]
            where !s_restoredByTests.Contains(name) || version != central[name]
            select $"{name.Replace(PackagePrefix, "", StringComparison.Ordinal)} {version}";
    }
}
