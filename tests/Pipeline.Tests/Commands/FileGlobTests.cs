using Pipeline.Commands;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

public sealed class FileGlobTests
{
    private static readonly string[] s_files = [".env", "a.txt", "b.csv", "in/.git/x.txt", "in/c.txt", "in/deep/d.txt", "in/deep/e.csv"];

    [Theory]
    [InlineData("*.txt", "a.txt")]
    [InlineData("./in//?.txt", "in/c.txt")]
    [InlineData("**/*.txt", "a.txt in/c.txt in/deep/d.txt")]
    [InlineData("in/**/**/*.csv", "in/deep/e.csv")]
    [InlineData("in/", "in/.git/x.txt in/c.txt in/deep/d.txt in/deep/e.csv")]
    [InlineData("in/**", "in/c.txt in/deep/d.txt in/deep/e.csv")]
    [InlineData("*/deep", "in/deep/d.txt in/deep/e.csv")]
    [InlineData(".e*", ".env")]
    [InlineData("A.txt", "")]
    public void Match_OnDiskAndInAList_FindsTheSameFiles(string pattern, string expected)
    {
        using var folder = new TemporaryFolder();
        foreach (var file in s_files)
            LocalFiles.Create(folder[file]).Dispose();
        var glob = new FileGlob(pattern);

        Assert.Equal(expected, string.Join(' ', glob.Find(folder.Path)));
        Assert.Equal(expected, string.Join(' ', s_files.Where(glob.IsMatch)));
        var index = new FileIndex(s_files.Select(path => new InputFile(path, null, 0, 0)));
        Assert.Equal(expected, string.Join(' ', index.Find(pattern).Select(file => file.Path)));
    }
}
