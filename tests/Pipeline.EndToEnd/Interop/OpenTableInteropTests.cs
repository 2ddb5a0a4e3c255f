using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>The real delta-rs has a table open while its name gets another table. A # stands for that name.</summary>
public sealed class OpenTableInteropTests(OpenTableFixture fixture) : IClassFixture<OpenTableFixture>
{
    private IObjectStore Store => fixture.App.Services.GetRequiredService<IObjectStore>();

    private DatasetListing Listing => fixture.App.Services.GetRequiredService<DatasetListing>();

    [Theory]
    [InlineData("drop table #; create table # as select 7 n", "7")]
    [InlineData("alter table # rename to #_old; create table # as select 7 n", "7")]
    [InlineData("drop table #; undrop table #", "100 200")]
    [InlineData("begin; drop table #; commit; begin; create table # as select 7 n; commit", "7")]
    public Task Reader_ThatCatchesUp_HasTheRowsOfTheNextTable(string statements, string rows) => WithEachAsync(async (engine, table) =>
    {
        await RunAsync(table, statements);

        await RunAsync(engine, "update");

        Assert.Equal(rows, await engine.AskAsync(new { action = "read" }));
    });

    [Fact]
    public Task Compaction_OfAnOpenTable_BringsNoDroppedRowsBack() => WithEachAsync(async (engine, table) =>
    {
        await RunAsync(table, "drop table #; create table # as select 7 n; insert into # values (8)");

        // Without an update, an engine may fail or catch up by itself.
        await engine.AskAsync(new { action = "compact" });
        await RunAsync(engine, "update", "compact");

        Assert.Equal("7 8", await RunAsync(table, "from #"));
        Assert.Single((await Listing.Log.FindAsync(table, default))!.Files);
    });

    [Fact]
    public Task Vacuum_AfterCheckpointsOfBothEngines_SparesWhatUndropNeeds() => WithEachAsync(async (engine, table) =>
    {
        await RunAsync(table, "drop table #; create table # as select 7 n");
        await VacuumAsync(engine, table);
        await Listing.Upkeep.ForgetPastAsync((await Listing.Log.FindAsync(table, default))!, default);
        await RunAsync(table, "insert into # values (8)");
        await VacuumAsync(engine, table);
        await RunAsync(engine, "compact", "checkpoint");
        await VacuumAsync(engine, table);

        Listing.Log.Forget(table);
        Assert.Equal(2, (await Listing.Log.FindAsync(table, default))!.Removed.Count);
        await RunAsync(table, "alter table # rename to #_next; undrop table #");
        Assert.Equal("100 200", await RunAsync(table, "from #"));
    });

    [Fact]
    public Task Purge_TakesPartitionValuesOutOfAForeignCheckpoint_WhichStaysReadable() => WithEachAsync(async (engine, table) =>
    {
        await RunAsync(table, "drop table # purge; create table # partitioned by (city) as select 1 n, 'Bad Ems' city");
        await RunAsync(table, "drop table #");
        // Without its link, the pin outlasts the next table's first commit, as in version 1.6.
        var link = (await CopyPins.Of(Store).InAsync(table, default)).Single().Link;
        await Store.DeleteAsync(DatasetFolders.Container, link.Path(), default);
        await RunAsync(table, "create table # as select 7 n");
        await Store.WriteJsonAsync(DatasetFolders.Container, link.Path(), link, JsonSerializerOptions.Web, default);
        await RunAsync(engine, "update", "checkpoint");
        Assert.Equal(2, (await KnownFilesAsync(engine, table)).Length);

        await fixture.App.Services.GetRequiredService<TableCommitter>().RecycleBin.PurgeAsync(table, default);

        Assert.Single(await KnownFilesAsync(engine, table));
        Assert.Equal("7", await engine.AskAsync(new { action = "read" }));
        Listing.Log.Forget(table);
        Assert.Equal("7", await RunAsync(table, "from #"));
    });

    private static async Task RunAsync(DeltaEngines engine, params string[] actions)
    {
        foreach (var action in actions) await engine.RunAsync(action, new { action });
    }

    private async Task<string> RunAsync(string table, string statements)
    {
        var query = statements.Replace("#", table, StringComparison.Ordinal);
        var result = await fixture.App.RunAsync($$"""{ "kind": "batch", "name": "job", "query": "{{query}}" }""");
        return string.Join(' ', result.Rows.Select(row => $"{row[0]}").Order(StringComparer.Ordinal));
    }

    // Each engine gets a table of two files, and opens it.
    private async Task WithEachAsync(Func<DeltaEngines, string, Task> test)
    {
        await fixture.StartAsync();
        foreach (var engine in fixture.Engines)
        {
            var table = $"t{Guid.NewGuid():N}";
            await RunAsync(table, "create table # as select 100 n; insert into # values (200)");
            await fixture.OpenAsync(engine, table);
            Assert.Equal("100 200", await engine.AskAsync(new { action = "read" }));
            await test(engine, table);
        }
    }

    // The names of the files that a fresh reader knows, as a part of the table or by a tombstone.
    private async Task<string[]> KnownFilesAsync(DeltaEngines engine, string table)
    {
        await fixture.OpenAsync(engine, table);
        return (await engine.AskAsync(new { action = "files" }))!.Split(' ');
    }

    // A full VACUUM also deletes the old files that the latest version lacks. Azurite's blobs cannot be aged, so the test does that part.
    private async Task VacuumAsync(DeltaEngines engine, string table)
    {
        await fixture.OpenAsync(engine, table);
        await RunAsync(engine, "vacuum");
        var current = (await Listing.Log.FindAsync(table, default))!.CurrentObjects();
        foreach (var file in await Store.ListAsync(DatasetFolders.Container, $"{table}/", default).ToListAsync())
        {
            if (!DatasetFolders.IsHiddenFile(file.Path) && !current.Contains(file.Path))
                await Store.DeleteAsync(file.Container, file.Path, default);
        }
    }
}
