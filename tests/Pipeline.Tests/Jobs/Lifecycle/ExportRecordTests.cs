using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

public sealed class ExportRecordTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task RepeatedExport_IsAsOldAsTheRowsThatItsDestinationKeeps(bool replacesRows, int day)
    {
        using var folder = new TemporaryFolder();
        var store = new DirectoryObjectStore(folder.Path, TimeProvider.System);

        foreach (var readAt in new[] { 1, 2 }.Select(one => DateTimeOffset.UnixEpoch.AddDays(one)))
            await new ExportRecord("table db:pay", [new("datasets/pay", "1") { ReadAt = readAt }]).WriteAsync(store, replacesRows, default);

        var file = await store.ListAsync(JobFiles.Container, ExportRecord.Folder, default).SingleAsync();
        var stored = await store.FindJsonAsync<ExportRecord>(JobFiles.Container, file.Path, StoredJson.Options, default);
        Assert.Equal(DateTimeOffset.UnixEpoch.AddDays(day), Assert.Single(stored!.Value.Value.Sources).ReadAt);
    }
}
