namespace Pipeline.Tests.Architecture;

/// <summary><c>.ci/mutations</c> runs the patches in <c>tests/Mutations</c>. This keeps them in step with the code in between.</summary>
public class MutationTests
{
    public static TheoryData<string> Patches =>
        [.. Repository.Files(".patch").Where(file => file.StartsWith("tests/Mutations/", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Patches))]
    public void Patch_ChangesExistingLines_AndNamesAnExistingTest(string patch)
    {
        var lines = Repository.Read(patch).ReplaceLineEndings("\n").Split('\n');
        var source = Repository.Read(After("+++ b/").Single()).ReplaceLineEndings("\n").Split('\n');
        var tests = typeof(MutationTests).Assembly.GetTypes()
            .SelectMany(type => type.GetMethods().Select(method => $"{type.Name}.{method.Name}"));

        Assert.All(After("-").Where(line => !line.StartsWith("-- a/", StringComparison.Ordinal)), line => Assert.Contains(line, source));
        Assert.Contains(After("Fails: ").Single(), tests);

        IEnumerable<string> After(string prefix) =>
            lines.Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).Select(line => line[prefix.Length..]);
    }
}
