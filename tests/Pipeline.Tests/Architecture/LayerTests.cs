using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Tests.Architecture;

/// <summary>Within a project, the compiler does not tell folders apart. These tests do.</summary>
public partial class LayerTests
{
    private const string Storage = "functions/shared/Pipeline.Storage/";

    private static readonly string[] s_layers = ["Objects", "Formats", "Log", "Catalog", "Loading", "Maintenance", "StorageServices.cs"];

    [Fact]
    public void Storage_EachFile_IsInALayer() =>
        Assert.All(FilesIn(Storage), file => Assert.Contains(file.Split('/')[0], s_layers));

    [Fact]
    public void Storage_Layer_UsesNoHigherOne()
    {
        var layers = (from file in FilesIn(Storage)
                      from Match declaration in TypeDeclaration().Matches(Repository.Read(Storage + file))
                      select (Type: declaration.Groups[1].Value, Layer: Array.IndexOf(s_layers, file.Split('/')[0])))
            .DistinctBy(one => one.Type).ToDictionary();
        var assembly = typeof(IObjectStore).Assembly;

        var uses = (from type in assembly.GetTypes()
                    from used in TypeReferences.Of(type)
                    where used.Assembly == assembly && layers.ContainsKey(NameOf(type)) && layers.ContainsKey(NameOf(used))
                    select (User: NameOf(type), Used: NameOf(used))).ToHashSet();

        Assert.Contains((nameof(TableCommitter), nameof(DeltaLog)), uses);
        var upwards = uses.Where(use => layers[use.Used] > layers[use.User])
            .Select(use => $"{use.User} ({s_layers[layers[use.User]]}) uses {use.Used} ({s_layers[layers[use.Used]]})");
        Assert.True(!upwards.Any(), string.Join('\n', upwards));
    }

    [Theory]
    [InlineData("shared/Pipeline.Jobs", "JobServices.cs")]
    [InlineData("scenarios/Pipeline.Batch", "BatchOrchestrator.cs", "BatchServices.cs")]
    public void Project_AtItsTop_HasOnlyItsOrchestratorAndRegistration(string project, params string[] allowed) =>
        Assert.Equal(allowed, FilesIn($"functions/{project}/").Where(file => !file.Contains('/')).Order());

    private static IEnumerable<string> FilesIn(string folder) =>
        Repository.Files(".cs").Where(file => file.StartsWith(folder, StringComparison.Ordinal)).Select(file => file[folder.Length..]);

    // A nested type, such as that of a lambda, counts as its outermost one.
    private static string NameOf(Type type) => type.DeclaringType is { } outer ? NameOf(outer) : type.Name.Split('`')[0];

    [GeneratedRegex(@"^(?:public|internal)[\w ]*? (?:class|record struct|record|struct|interface|enum) (\w+)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();
}
