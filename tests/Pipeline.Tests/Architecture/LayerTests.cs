using System.Reflection;
using System.Text.RegularExpressions;

namespace Pipeline.Tests.Architecture;

/// <summary>Within a project, the compiler does not tell folders apart. These tests do.</summary>
public partial class LayerTests
{
    // The layers of each project, lowest first.
    private static readonly Dictionary<string, string[]> s_layers = new()
    {
        ["shared/Pipeline.Sql"] = ["Types", "Engine", "Planning", "Statements", "Streaming", "QueryPlanner.cs"],
        ["shared/Pipeline.Storage"] = ["Objects", "Formats", "Log", "Catalog", "Loading", "Maintenance", "StorageServices.cs"],
        ["shared/Pipeline.Jobs"] = ["Hosting", "Execution", "Lifecycle", "Automation", "Runners", "Api", "JobServices.cs"],
        ["scenarios/Pipeline.Training"] = ["Networks", "Inputs", "Models", "Learning", "Execution", "Api"],
        ["scenarios/Pipeline.Grid"] = ["Spec", "State", "Scheduling", "Protocol", "Shards", "Execution", "Api"],
    };

    public static TheoryData<string> Projects => [.. s_layers.Keys];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_Folders_AreItsLayers(string project) =>
        Assert.Equal(s_layers[project].Order(), FilesIn($"functions/{project}/").Select(file => file.Split('/')[0]).Distinct().Order());

    [Theory]
    [MemberData(nameof(Projects))]
    public void Layer_OfAProject_UsesNoHigherOne(string project)
    {
        var (folder, names) = ($"functions/{project}/", s_layers[project]);
        var layers = (from file in FilesIn(folder)
                      from Match declaration in TypeDeclaration().Matches(Repository.Read(folder + file))
                      select (Type: declaration.Groups[1].Value, Layer: Array.IndexOf(names, file.Split('/')[0])))
            .DistinctBy(one => one.Type).ToDictionary();
        var assembly = Assembly.Load(Path.GetFileName(project));

        var uses = (from type in assembly.GetTypes()
                    from used in TypeReferences.Of(type)
                    where used.Assembly == assembly && layers.ContainsKey(NameOf(type)) && layers.ContainsKey(NameOf(used))
                    select (User: NameOf(type), Used: NameOf(used))).ToHashSet();

        Assert.Contains(uses, use => layers[use.Used] < layers[use.User]);
        var upwards = uses.Where(use => layers[use.Used] > layers[use.User])
            .Select(use => $"{use.User} ({names[layers[use.User]]}) uses {use.Used} ({names[layers[use.Used]]})");
        Assert.True(!upwards.Any(), string.Join('\n', upwards));
    }

    [Fact]
    public void Batch_AtItsTop_HasOnlyItsOrchestratorAndRegistration() => Assert.Equal(
        ["BatchOrchestrator.cs", "BatchServices.cs"],
        FilesIn("functions/scenarios/Pipeline.Batch/").Where(file => !file.Contains('/')).Order());

    private static IEnumerable<string> FilesIn(string folder) =>
        Repository.Files(".cs").Where(file => file.StartsWith(folder, StringComparison.Ordinal)).Select(file => file[folder.Length..]);

    // A nested type, such as that of a lambda, counts as its outermost one.
    private static string NameOf(Type type) => type.DeclaringType is { } outer ? NameOf(outer) : type.Name.Split('`')[0];

    [GeneratedRegex(@"^(?:public|internal)[\w ]*? (?:class|record struct|record|struct|interface|enum) (\w+)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();
}
