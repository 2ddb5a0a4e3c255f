using System.Reflection;
using System.Xml.Linq;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Tests.Architecture;

/// <summary>The compiler enforces project references. These tests check that the references are the intended ones.</summary>
public class ModuleTests
{
    private static readonly string[] s_scenarios =
        ["Batch", "Streams", "Training", "Simulation", "Grid", "Commands", "Governance", "Uploads"];

    // The project files, by the projects' names.
    private static readonly Dictionary<string, string> s_projects = Repository.Files(".csproj")
        .Where(file => file.StartsWith("functions/", StringComparison.Ordinal) && file.Count('/'.Equals) <= 3)
        .ToDictionary(file => Path.GetFileNameWithoutExtension(file));

    // The others are executables and a template, which these tests do not load.
    private static readonly string[] s_libraries =
        [.. s_projects.Keys.Except(["Pipeline.Azure", "Pipeline.Tool", "Pipeline.Volunteer.Cli", "Pipeline.Templates"])];

    internal static IReadOnlyList<string> Libraries => s_libraries;

    public static TheoryData<string> Scenarios => [.. s_scenarios];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Scenario_References_OnlyJobs(string scenario) =>
        Assert.Equal(["Pipeline.Jobs"], ProjectReferences($"Pipeline.{scenario}"));

    [Fact]
    public void ArchitecturePage_Arrows_AreTheProjectReferences()
    {
        var drawn = from line in Repository.Read("functions/docs/internals/architecture.md").Split('\n')
                    let ends = line.Trim().Split(" --> ")
                    where ends.Length == 2
                    from user in ends[0].Split(" & ")
                    from used in ends[1].Split(" & ")
                    select $"Pipeline.{user} Pipeline.{used}";

        var references = s_projects.Keys.SelectMany(user => ProjectReferences(user).Select(used => $"{user} {used}"));
        Assert.Equal(references.Order(), drawn.Order());
    }

    [Theory]
    [InlineData("Pipeline.Sql")]
    [InlineData("Pipeline.Storage")]
    public void SqlAndStorage_References_ExcludeAzureFunctions(string project) =>
        Assert.DoesNotContain(AssemblyReferences(project), name => name.Contains("Functions") || name.Contains("DurableTask"));

    [Theory]
    [InlineData("Pipeline.Embedded.TaskHub")]
    [InlineData("Pipeline.Embedded.Broker")]
    public void TaskHubAndBroker_References_OnlyCore(string project) => Assert.Equal(["Pipeline.Core"], ProjectReferences(project));

    [Theory]
    [InlineData("TorchSharp", "Pipeline.Training")]
    [InlineData("Confluent.Kafka", "Pipeline.Streams.Kafka")]
    [InlineData("Npgsql", "Pipeline.Postgres")]
    [InlineData("StackExchange.Redis", "Pipeline.Redis")]
    [InlineData("AWSSDK.S3", "Pipeline.S3")]
    [InlineData("Wasmtime.Dotnet", "Pipeline.Volunteer")]
    public void NativeLibrary_IsUsedBy_OneProject(string library, string project) =>
        Assert.Equal([project], s_libraries.Where(user => AssemblyReferences(user).Contains(library)));

    [Fact]
    [Trait("Tier", "Full")]
    public void Project_Size_IsAtMostASeventhOfTheProduct()
    {
        var lines = Repository.Files(".cs").Where(file => file.StartsWith("functions/", StringComparison.Ordinal))
            .GroupBy(file => file.Split('/').First(s_projects.ContainsKey))
            .ToDictionary(files => files.Key, files => files.Sum(file => Repository.Read(file).Count('\n'.Equals)));

        Assert.DoesNotContain(lines, project => project.Value > lines.Values.Sum() / 7);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void PipelineModules_Assemblies_AreThoseWithFunctions()
    {
        var withFunctions = s_libraries.Where(project => Assembly.Load(project).GetTypes().SelectMany(type => type.GetMethods())
            .Any(method => method.IsDefined(typeof(FunctionAttribute))));

        Assert.Equal(withFunctions.Order(), PipelineModules.Assemblies.Select(assembly => assembly.GetName().Name!).Order());
    }

    private static IEnumerable<string> ProjectReferences(string project) =>
        XDocument.Parse(Repository.Read(s_projects[project])).Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension((string)reference.Attribute("Include")!));

    private static IEnumerable<string> AssemblyReferences(string project) =>
        Assembly.Load(project).GetReferencedAssemblies().Select(name => name.Name!);
}
