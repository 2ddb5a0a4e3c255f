using System.Text.RegularExpressions;

namespace Pipeline.Tests.Architecture;

/// <summary>Every line of the threat model names a test, and there is one of that name.</summary>
public partial class ThreatModelTests
{
    private const string Heading = "# Threat model";

    [Fact]
    public void Threat_EachLine_NamesATestThatExists()
    {
        var tests = Repository.Files(".cs").Where(file => file.StartsWith("tests/", StringComparison.Ordinal) && file.EndsWith("Tests.cs", StringComparison.Ordinal))
            .ToLookup(Path.GetFileNameWithoutExtension, Repository.Read);

        var faults = Lines().Select(line => (Line: line, Test: TestName().Match(line))).Where(line => !line.Test.Success
            || !tests[line.Test.Groups["class"].Value].Any(text => Regex.IsMatch(text, $@"public (async )?(Task|void) {line.Test.Groups["method"].Value}\("))).Select(line => line.Line).ToList();

        Assert.NotEmpty(Lines());
        Assert.True(faults.Count == 0, string.Join("\n", faults));
    }

    private static List<string> Lines() =>
        [.. Repository.Read("functions/docs/internals/threat-model.md").ReplaceLineEndings("\n").Split('\n')
            .SkipWhile(line => line != Heading).Where(line => line.StartsWith('|')
                && !line.StartsWith("| | threat", StringComparison.Ordinal) && !line.StartsWith("|---", StringComparison.Ordinal))];

    [GeneratedRegex(@"`(?<class>\w+)\.(?<method>\w+)` \|$")]
    private static partial Regex TestName();
}
