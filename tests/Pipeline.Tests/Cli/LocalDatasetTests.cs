using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>Which files of a folder <c>upload</c> sends.</summary>
public sealed class LocalDatasetTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a.fasta b.mtx notes.md", "a.fasta b.mtx", true)]
    [InlineData("a.fasta sales.csv", "sales.csv", false)]
    public void Read_Folder_TakesItsTablesOrElseItsFilesForPrograms(string files, string expected, bool isFileByName)
    {
        foreach (var file in files.Split(' '))
            File.WriteAllText(_folder[file], "x\n");

        var local = LocalDataset.Read(".", _folder.Path);

        Assert.Equal((expected, isFileByName), (string.Join(' ', local.Files.Select(file => file.Path)), local.IsFileByName));
        Assert.Equal(files.Split(' ').Except(expected.Split(' ')), local.Account.Skipped);
    }
}
