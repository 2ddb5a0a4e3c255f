using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>What one instance has cached of a list hides nothing that another has written.</summary>
public sealed class WaitingListsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;
    private readonly WaitingLists _own;
    private readonly WaitingLists _other;

    public WaitingListsTests()
    {
        _store = new DirectoryObjectStore(_folder.Path);
        (_own, _other) = (new WaitingLists(_store), new WaitingLists(_store));
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Add_AfterAnotherInstance_KeepsItsFile()
    {
        await AddAsync(_own, "a");
        await AddAsync(_other, "b");
        await AddAsync(_own, "c");

        Assert.Equal("a b c", await NamesAsync(_other));
    }

    [Fact]
    public async Task Add_OfACachedFileThatAnotherInstanceHasCleared_ListsItAgain()
    {
        await AddAsync(_own, "a");
        Assert.True(await ClearAsync(_other, "a"));
        await AddAsync(_own, "a");

        Assert.Equal("a", await NamesAsync(_other));
    }

    [Fact]
    public async Task Clear_AfterAnotherInstanceHasAddedAFile_LeavesTheList()
    {
        await AddAsync(_own, "a");
        await AddAsync(_other, "b");

        Assert.False(await ClearAsync(_own, "a"));
        Assert.Equal("a b", await NamesAsync(_own));
    }

    [Fact]
    public async Task Clear_OfAnotherVersionOrOfAnUnlistedFile_AsksForAnInspection()
    {
        Assert.False(await ClearAsync(_own, "a"));
        await AddAsync(_own, "a", etag: "2");

        Assert.False(await ClearAsync(_own, "a"));
        Assert.Equal("a", await NamesAsync(_other));
    }

    private static Task AddAsync(WaitingLists lists, string name, string etag = "1") =>
        lists.AddAsync("t", new UnloadedEntry($"t/{name}", etag, UnloadedCause.Waiting, DateTimeOffset.UnixEpoch), default);

    private static Task<bool> ClearAsync(WaitingLists lists, string name) =>
        lists.TryClearAsync("t", new HashSet<(string, string)> { ($"t/{name}", "1") }, default);

    private static async Task<string> NamesAsync(WaitingLists lists) =>
        string.Join(' ', (await lists.ReadAsync("t", default)).Entries.Values.Select(entry => entry.Name).Order());
}
