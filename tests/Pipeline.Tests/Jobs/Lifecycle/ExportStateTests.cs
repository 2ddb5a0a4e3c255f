using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>The record of an export whose task runs more than once.</summary>
public sealed class ExportStateTests
{
    [Theory]
    [InlineData("run1", "a b")]
    [InlineData("run2", "b")]
    public async Task Record_HasTheWritesOfAllAttempts_OfOneRun(string secondRun, string etags)
    {
        var (store, name) = (new MemoryStore(TimeProvider.System), ConnectedName.Parse("s3:book.xlsx")!);

        await new ExportState([], [], "one") { File = new WrittenExport(name, "run1", ["a"]) }.WriteAsync(store, "job", default);
        await new ExportState([], [], "two") { File = new WrittenExport(name, secondRun, ["b"]) }.WriteAsync(store, "job", default);

        var stored = await ExportState.FindAsync(store, "job", default);
        Assert.Equal(etags.Split(' '), stored!.File!.ETags);
        // Either workbook of one run may be the file, so neither digest can be trusted.
        Assert.Equal(secondRun == "run2", stored.Health is "one" or "two");
    }
}
