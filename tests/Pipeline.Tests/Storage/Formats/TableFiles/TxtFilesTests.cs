using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

public sealed class TxtFilesTests
{
    [Theory]
    [InlineData("id,name\r\n1,\"5\\\", long\"\r\n", true)]
    [InlineData("id\tname\n", true)]
    [InlineData("Dear all, hello\nThe files, as promised\n", false)]
    [InlineData("a,b\n1,2\n3,4\nThe end\n", false)]
    [InlineData("1,2\n3,4\n", false)]
    [InlineData("notes\n", false)]
    [InlineData("", false)]
    public async Task IsDelimited_OnlyWithAHeaderAndEvenRows(string text, bool expected)
    {
        using var folder = new TemporaryFolder();
        var store = new DirectoryObjectStore(folder.Path);
        await store.WriteAsync("datasets", "t/a.txt", new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

        Assert.Equal(expected, await TxtFiles.IsDelimitedAsync(store, "t/a.txt", default));
    }
}
