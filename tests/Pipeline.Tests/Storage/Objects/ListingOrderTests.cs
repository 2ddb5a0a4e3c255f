using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;
using Pipeline.Uploads;

namespace Pipeline.Tests.Storage;

/// <summary>No result depends on the order of a listing, and no row on its completeness.</summary>
public sealed class ListingOrderTests
{
    // As Data Lake Storage sorts them.
    private static readonly string[] s_paths = ["t/pt/a.parquet", "t/pt-BR/a.parquet", "t/pt.old/a.parquet", "t-eu/a.parquet"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Folder_InDataLakeOrder_HasAllFilesSorted(bool isInJob)
    {
        if (isInJob) DataFlow.EnterJob("1");
        var store = new PatientStore(StoreOf(s_paths), new FakeTimeProvider());

        var files = await new DatasetListing(store).ReadFolderAsync("t", null, default);

        Assert.Equal(["t/pt-BR/a.parquet", "t/pt.old/a.parquet", "t/pt/a.parquet"], files.Select(file => file.Path));
        Assert.Equal(s_paths, await store.ListAsync("datasets", "", default).Select(file => file.Path).ToArrayAsync());
    }

    [Fact]
    public async Task Listing_RepeatedAfterAnOutageInAnotherOrder_HasEachObjectOnce()
    {
        DataFlow.EnterJob("1");
        var (time, paths, listed) = (new FakeTimeProvider(), s_paths.ToList(), 0);
        var failing = new StorageClient(StoreOf(paths))
        {
            IsListed = _ => ++listed == 2 ? throw new StorageException("Away.") { IsTransient = true, IsUnavailable = true } : true,
        };

        var listing = new PatientStore(failing, time).ListAsync("datasets", "", default).Select(file => file.Path).ToListAsync().AsTask();
        paths.Reverse();
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(s_paths.Order(), (await listing).Order());
    }

    [Fact]
    public async Task NumberedListing_OfManyPages_IsSortedAndListsFewForItsStart()
    {
        var sorted = Enumerable.Range(0, 40_000).Select(i => $"s/{92_000_000 + (i * 7)}.json").ToList();
        var listed = 0;
        var store = StoreOf(Enumerable.Reverse(sorted), () => listed++);
        var paths = store.ListNumberedAsync("datasets", "s/", 8, default).Select(file => file.Path);

        Assert.Equal(sorted[0], await paths.FirstAsync());
        Assert.InRange(listed, 1, 15_000);
        Assert.Equal(sorted, await paths.ToListAsync());
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Delivery_WhoseListingLacksAFile_OverwritesItOnlyIfItIsGone(bool isDeleted, int overwritten)
    {
        using var dataset = new GrowingDataset();
        var first = Deliver();
        await dataset.LoadCopiesAsync();
        Deliver();
        if (isDeleted) await dataset.Store.DeleteAsync("datasets", first, default);
        var store = new StorageClient(dataset.Store) { IsListed = path => path != first };
        var catalog = new DatasetCatalog(store, new DatasetListing(store), dataset.Writer.Catalog.Footers);

        var folder = await new ArrivalInspector(catalog, new ImportReceipts(store)).InspectAsync("t", default);

        Assert.Single(folder!.Ready);
        Assert.Equal(overwritten, folder.Overwrite.Files.Count);

        string Deliver()
        {
            var path = $"t/part-00000-{Guid.NewGuid()}-c000.parquet";
            dataset.Bed.Add(path, "select 1::bigint as id");
            File.WriteAllText(dataset.Bed.Folder["datasets", "t", "_SUCCESS"], "{}");
            return path;
        }
    }

    private static IObjectStore StoreOf(IEnumerable<string> paths, Action? onListed = null)
    {
        var store = new Mock<IObjectStore>();
        store.Setup(one => one.ListAsync("datasets", It.IsAny<string>(), It.IsAny<CancellationToken>()))
            .Returns((string _, string prefix, CancellationToken _) => List(prefix).ToAsyncEnumerable());
        return store.Object;

        IEnumerable<ObjectInfo> List(string prefix)
        {
            foreach (var path in paths.Where(path => path.StartsWith(prefix, StringComparison.Ordinal)))
            {
                onListed?.Invoke();
                yield return new ObjectInfo("datasets", path, 1, "1", DateTimeOffset.UnixEpoch);
            }
        }
    }
}
