namespace Pipeline.Tests.Architecture;

/// <summary>Habits that can be seen in the text of the sources.</summary>
public class SourceTests
{
    private static readonly string[] Texts =
        [".cs", ".csproj", ".props", ".targets", ".rsp", ".sln", ".json", ".md", ".yml", ".yaml", ".bicep", ".sh", ".sql", ".txt", ".js", ".css", ".html", ".npmrc", ".config", ".editorconfig", ".gitignore", ""];

    // A path put together here, so that this very file does not name it.
    private static readonly string SomeonesFolder = string.Join('/', "", "home", "someone");

    [Fact]
    public void SourceFile_Length_FitsInAHead() => AssertNone(Repository.Files(".cs"), SourceRules.Length);

    [Fact]
    [Trait("Tier", "Full")]
    public void AnyFile_MachinePaths_AreAbsent() => AssertNone(Repository.Files(Texts), SourceRules.MachinePaths);

    [Fact]
    public void LockFile_RegistryHosts_AreAbsent() => AssertNone(Repository.Files(Texts), SourceRules.RegistryHosts);

    [Fact]
    public void OperationNames_AreComparedInOneFile() => AssertNone(Repository.Files(".cs"), SourceRules.OperationNames);

    [Theory]
    [InlineData("Storage/A.cs", "operation != \"CONVERT\"", 1)]
    [InlineData("Storage/A.cs", "first.Operation is not (\"DELETE\" or Backfill)", 1)]
    [InlineData("Storage/A.cs", "statement.Operation != AccessStatement.Revoke", 0)]
    [InlineData("Storage/DeltaOperations.cs", "operation is \"CONVERT\"", 0)]
    [InlineData("Streams/A.cs", "action.CommitInfo?.Operation == \"DELETE\"", 1)]
    [InlineData("Jobs/A.cs", "commit.Operation.Split(' ')", 1)]
    [InlineData("Batch/A.cs", "_merge.Operation == \"MERGE\"", 0)]
    public void OperationNames_OfACommit_AreAFault(string path, string text, int faults) =>
        Assert.Equal(faults, SourceRules.OperationNames($"functions/shared/Pipeline.{path}", text).Count());

    [Fact]
    public void Repository_Files_AreFoundWithoutBuildOutput()
    {
        var files = Repository.Files(".cs").ToArray();

        Assert.Contains("tests/Pipeline.Tests/Architecture/SourceTests.cs", files);
        Assert.Contains("functions/app/Pipeline.Functions/PipelineApp.cs", files);
        Assert.DoesNotContain(files, file => file.Contains("/obj/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(SourceRules.LongestFile, 0)]
    [InlineData(SourceRules.LongestFile + 1, 1)]
    public void Length_OneLineOverTheLimit_IsAFault(int lines, int faults) =>
        Assert.Equal(faults, SourceRules.Length("A.cs", string.Concat(Enumerable.Repeat("// line\n", lines))).Count());

    [Fact]
    public void MachinePaths_AFolderOfAPerson_IsAFaultWithItsLine()
    {
        var text = $"first\nvar root = \"{SomeonesFolder}/data\";\nvar route = \"api{SomeonesFolder}\";\n";

        Assert.Equal($"A.cs:2 names {SomeonesFolder}, a folder of one machine.", Assert.Single(SourceRules.MachinePaths("A.cs", text)));
    }

    [Fact]
    public void RegistryHosts_ALockFileWithAddresses_IsAFault()
    {
        Assert.Single(SourceRules.RegistryHosts("web/package-lock.json", """{"resolved": "https://registry.example/a.tgz"}"""));
        Assert.Empty(SourceRules.RegistryHosts("web/package-lock.json", """{"integrity": "sha512-abc"}"""));
        Assert.Empty(SourceRules.RegistryHosts("README.md", "https://learn.example/"));
    }

    private static void AssertNone(IEnumerable<string> files, Func<string, string, IEnumerable<string>> rule)
    {
        var faults = files.SelectMany(file => rule(file, Repository.Read(file))).ToArray();

        Assert.True(faults.Length == 0, string.Join("\n", faults));
    }
}
