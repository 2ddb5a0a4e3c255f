using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class WritePauseTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public WritePauseTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Write_DuringABackup_WaitsUntilItEnds()
    {
        var (instance, write) = (new WritePause(_store), Task.CompletedTask);

        await new WritePause(_store).HoldAsync(async () =>
        {
            await Poll.UntilAsync(() => Task.FromResult((write = instance.WaitAsync("datasets", default)).IsCompleted), passed => !passed);
            Assert.True(instance.WaitAsync(WritePause.Container, default).IsCompleted);
        }, default);

        await write;
    }

    [Fact]
    public async Task Marker_OfAKilledBackup_IsDeleted()
    {
        await _store.WriteAsync(WritePause.Container, WritePause.Path, new MemoryStream(), default, default);
        var instance = new WritePause(_store) { Expiry = TimeSpan.FromMilliseconds(100) };

        await instance.WaitAsync("datasets", default);

        await Poll.UntilAsync(() => _store.FindAsync(WritePause.Container, WritePause.Path, default), marker => marker is null);
        await instance.WaitAsync("datasets", default);
    }
}
