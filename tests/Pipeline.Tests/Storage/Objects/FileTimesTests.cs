using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>A store that was copied by a program that does not keep the times of files.</summary>
public sealed class FileTimesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Restore_OnACopy_GivesObjectsTheirVersionsBack()
    {
        var before = await WriteAsync(_folder["store"], "same");
        var changed = await WriteAsync(_folder["store"], "changed");
        FileTimes.Note(_folder["store"]);
        Copy(_folder["store"], _folder["copy"]);
        await File.WriteAllTextAsync(_folder["copy", "jobs", "a", "changed"], "longer than it was");

        FileTimes.Restore(_folder["copy"]);

        Assert.Equal(before, await ETagAsync(_folder["copy"], "same"));
        Assert.NotEqual(changed, await ETagAsync(_folder["copy"], "changed"));
    }

    [Fact]
    public async Task Restore_WhereItWasNoted_LeavesWhatHasChangedSince()
    {
        var before = await WriteAsync(_folder["store"], "object");
        FileTimes.Note(_folder["store"]);
        await File.WriteAllTextAsync(_folder["store", "jobs", "a", "object"], "other!");

        FileTimes.Restore(_folder["store"]);

        Assert.NotEqual(before, await ETagAsync(_folder["store"], "object"));
    }

    [Fact]
    public async Task Restore_AfterAnAppHasStarted_HasNothingToGive()
    {
        var before = await WriteAsync(_folder["store"], "object");
        FileTimes.Note(_folder["store"]);
        FileTimes.Restore(_folder["store"]);
        Copy(_folder["store"], _folder["copy"]);

        FileTimes.Restore(_folder["copy"]);

        Assert.NotEqual(before, await ETagAsync(_folder["copy"], "object"));
    }

    private static async Task<string> WriteAsync(string root, string name)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes("object"));
        return (await new DirectoryObjectStore(root).WriteAsync("jobs", $"a/{name}", content, WriteCondition.None, CancellationToken.None)).ETag;
    }

    private static async Task<string?> ETagAsync(string root, string name) => (await new DirectoryObjectStore(root).FindAsync("jobs", $"a/{name}", CancellationToken.None))?.ETag;

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.WriteAllBytes(copy, File.ReadAllBytes(file));
        }
    }
}
