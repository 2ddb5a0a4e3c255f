using System.Reflection;

namespace Pipeline.Tests.Architecture;

/// <summary>A program that follows the manual of a release still finds the C# names that it shows.</summary>
public sealed class PromisedNameTests
{
    private const BindingFlags AllMembers =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.FlattenHierarchy;

    [Fact]
    public void Names_OfAReleasedManual_AreVisibleToOtherAssemblies()
    {
        var types = ModuleTests.Libraries.SelectMany(name => Assembly.Load(name).GetExportedTypes()).ToLookup(type => type.FullName);
        var promised = File.ReadLines(Path.Combine(Repository.Root, "tests/Pipeline.Tests/Architecture/promised-names.txt"))
            .Where(line => !line.StartsWith('#')).Select(line => line.Split(' ')).ToList();

        var missing = promised.SelectMany(names => types.Contains(names[0])
            ? names[1..].Where(member => !types[names[0]].Any(type => Shows(type, member))).Select(member => $"{names[0]}.{member}")
            : [names[0]]);

        Assert.NotEmpty(promised);
        Assert.Equal("", string.Join(' ', missing));
    }

    private static bool Shows(Type type, string name) => type.GetMember(name, AllMembers).Any(member => member switch
    {
        MethodBase method => IsVisible(method),
        PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsVisible),
        FieldInfo field => field.IsPublic,
        _ => member is Type { IsNestedPublic: true },
    });

    private static bool IsVisible(MethodBase method) => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;
}
