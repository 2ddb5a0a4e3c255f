using System.IO.Compression;
using System.Reflection;

namespace Pipeline.Tests.Architecture;

/// <summary>
/// Programs compiled against a release find every public type and member in the assembly that had it. At a release, run this with
/// RECORD_API=1, which only ever adds to the listing.
/// </summary>
public class ReleasedApiTests
{
    // One line per type or member: assembly, type and signature, separated by tabs.
    private const string Listing = "tests/Pipeline.Tests/Architecture/released-api.txt.gz";

    private const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    [Fact]
    public void ReleasedTypesAndMembers_AllOfThem_ResolveInTheirOriginalAssembly()
    {
        if (Environment.GetEnvironmentVariable("RECORD_API") == "1") Write([.. Read().Union(Current()).Order(StringComparer.Ordinal)]);
        var types = Read().Select(line => line.Split('\t'))
            .GroupBy(line => (Assembly: line[0], Type: line[1].Split('[')[0]), line => line.ElementAtOrDefault(2)).ToList();

        var missing = types.SelectMany(type => Missing(type.Key.Assembly, type.Key.Type, type.OfType<string>())).ToList();

        Assert.True(missing.Count == 0, string.Join('\n', missing));
        Assert.Equal(1_267, types.Count);
    }

    [Theory]
    [InlineData("Pipeline.Jobs.JobInput", "Void Removed()")]
    [InlineData("Pipeline.Jobs.JobInput", "System.String get_RunSeed()")]
    [InlineData("Pipeline.Jobs.JobInput", "System.String RunSeed")]
    [InlineData("Pipeline.Jobs.JobWait", "System.String ToString()")]
    public void Missing_RemovedOrInternal_IsReported(string type, string member) => Assert.Single(Missing("Pipeline.Jobs", type, [member]));

    private static string[] Read()
    {
        using var file = File.OpenRead(Path.Combine(Repository.Root, Listing));
        using var reader = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static void Write(List<string> lines)
    {
        using var file = File.Create(Path.Combine(Repository.Root, Listing));
        using var writer = new StreamWriter(new GZipStream(file, CompressionLevel.SmallestSize)) { NewLine = "\n" };
        lines.ForEach(writer.WriteLine);
    }

    private static IEnumerable<string> Current() =>
        from folder in new DirectoryInfo(Path.Combine(Repository.Root, "functions")).GetDirectories("Pipeline.*")
        where File.Exists(Path.Combine(AppContext.BaseDirectory, $"{folder.Name}.dll"))
        from type in Assembly.Load(folder.Name).GetExportedTypes()
        from member in type.GetMembers(All | BindingFlags.DeclaredOnly).Where(IsVisible).Select(member => $"\t{member}").Prepend("")
        select $"{folder.Name}\t{type.FullName}{member}";

    private static IEnumerable<string> Missing(string assembly, string name, IEnumerable<string> members) =>
        Assembly.Load(assembly).GetType(name) is { IsVisible: true } type
            ? members.Except(type.GetMembers(All).Where(IsVisible).Select(member => member.ToString())).Select(member => $"{name}: {member}")
            : [$"{name} is not in {assembly}"];

    private static bool IsVisible(MemberInfo member) => member switch
    {
        MethodBase method => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly,
        FieldInfo field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly,
        PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsVisible),
        EventInfo @event => IsVisible(@event.AddMethod!),
        Type nested => nested.IsVisible,
        _ => true,
    };
}
