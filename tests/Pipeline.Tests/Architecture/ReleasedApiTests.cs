using System.IO.Compression;
using System.Reflection;

namespace Pipeline.Tests.Architecture;

/// <summary>Programs compiled against version 1.0 find every public type and member in the assembly that had it.</summary>
public class ReleasedApiTests
{
    // One line per type or member: assembly, type and signature, separated by tabs.
    private const string Listing = "tests/Pipeline.Tests/Architecture/released-api.txt.gz";

    private const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    [Fact]
    public void ReleasedTypesAndMembers_AllOfThem_ResolveInTheirOriginalAssembly()
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(Path.Combine(Repository.Root, Listing)), CompressionMode.Decompress));
        var types = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t'))
            .GroupBy(line => (Assembly: line[0], Type: line[1].Split('[')[0]), line => line.ElementAtOrDefault(2)).ToList();

        var missing = types.SelectMany(type => Missing(type.Key.Assembly, type.Key.Type, type.OfType<string>())).ToList();

        Assert.Equal(623, types.Count);
        Assert.True(missing.Count == 0, string.Join('\n', missing));
    }

    private static IEnumerable<string> Missing(string assembly, string name, IEnumerable<string> members) =>
        Assembly.Load(assembly).GetType(name) is { IsVisible: true } type
            ? members.Except(type.GetMembers(All).Where(IsVisible).Select(member => member.ToString())).Select(member => $"{name}: {member}")
            : [$"{name} is not in {assembly}"];

    private static bool IsVisible(MemberInfo member) => member switch
    {
        MethodBase method => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly,
        FieldInfo field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly,
        _ => true,
    };
}
