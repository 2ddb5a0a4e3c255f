using System.Text;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Hosting;

/// <summary>Files that several starts create at once, such as the keys of a host.</summary>
[Trait("Tier", "Full")]
public class AtomicFileTests
{
    [Fact]
    public async Task TryCreate_SeveralAtOnce_OneSucceedsAndItsContentStays()
    {
        using var folder = new TemporaryFolder();
        for (var round = 0; round < 200; round++)
        {
            var path = folder[$"{round}.key"];
            using var start = new Barrier(4);
            var created = await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Factory.StartNew(() =>
            {
                start.SignalAndWait();
                return AtomicFile.TryCreate(path, Encoding.UTF8.GetBytes($"{writer}")) ? writer : -1;
            }, TaskCreationOptions.LongRunning)));

            Assert.Equal($"{Assert.Single(created, writer => writer >= 0)}", await File.ReadAllTextAsync(path));
        }
        Assert.Equal(200, Directory.GetFiles(folder.Path).Length);
    }

    [Fact]
    public async Task Write_SeveralAtOnce_LeavesTheWholeContentOfOne()
    {
        using var folder = new TemporaryFolder();
        var path = folder["keys.json"];
        using var start = new Barrier(4);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Factory.StartNew(() =>
        {
            for (var round = 0; round < 50; round++)
            {
                start.SignalAndWait();
                AtomicFile.Write(path, Encoding.UTF8.GetBytes(new string((char)('a' + writer), 1000)));
            }
        }, TaskCreationOptions.LongRunning)));

        var content = await File.ReadAllTextAsync(path);
        Assert.Equal(new string(content[0], 1000), content);
        Assert.Single(Directory.GetFiles(folder.Path));
    }
}
