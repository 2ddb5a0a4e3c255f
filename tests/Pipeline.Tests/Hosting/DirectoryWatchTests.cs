using Pipeline.Embedded.Triggers;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Hosting;

/// <summary>The watch of a blob trigger creates its folder, but nothing in the place of a store that is away.</summary>
public sealed class DirectoryWatchTests
{
    [Fact]
    public async Task Arm_WhereAWriteHasLeftAnEmptyFolderInPlaceOfTheStore_CreatesNothing()
    {
        using var folder = new TemporaryFolder();
        var (root, away) = (Path.Combine(folder.Path, "store"), Path.Combine(folder.Path, "away"));
        var store = new DirectoryObjectStore(root);
        await store.WriteAsync("jobs", "first", Stream.Null, WriteCondition.None, default);
        using var watch = DirectoryWatch.Of(store, BlobPathPattern.Parse("datasets/{name}"))!;
        Directory.Move(root, away);
        Directory.CreateDirectory(root);

        watch.Arm();

        Assert.Empty(Directory.GetFileSystemEntries(root));
        Directory.Delete(root);
        Directory.Move(away, root);
        watch.Arm();
        Assert.True(Directory.Exists(Path.Combine(root, "datasets")));
    }
}
