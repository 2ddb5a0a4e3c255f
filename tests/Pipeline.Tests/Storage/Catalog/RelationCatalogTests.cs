using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Batch;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Storage.Catalog;

public sealed class RelationCatalogTests : IDisposable
{
    private readonly BatchBed _bed = new();

    private IObjectStore Store => _bed.Get<IObjectStore>();

    private RelationCatalog Relations => _bed.Get<DatasetCatalog>().Relations;

    public void Dispose() => _bed.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Find_EachKindOfName_HasItsType()
    {
        _bed.Add("folder/a.parquet", "select 1 as n");
        await _bed.SqlAsync("create table t as select 1 as n");
        await _bed.SqlAsync("create view v as from t");
        await _bed.SqlAsync("create materialized view m as from v");

        Assert.IsType<PlainFolder>(await Relations.FindAsync("folder", default));
        Assert.Equal(0, Assert.IsType<DeltaTable>(await Relations.FindAsync("t", default)).Table.Version);
        Assert.Equal(RelationKind.View, Assert.IsType<StoredDefinition>(await Relations.FindAsync("v", default)).Kind);
        Assert.Equal(["v"], Assert.IsType<RefreshedView>(await Relations.FindAsync("m", default)).View.Tables.Values);
        Assert.Null((await Relations.FindAsync("missing", default)).Kind);
        Assert.Equal(["folder", "m", "t", "v"], (await Relations.ListAsync("", default)).Select(relation => relation.Name));
    }

    [Fact]
    public async Task Find_ForAStatement_KeepsItsVersion_WhileTheNextStatementSeesTheCommit()
    {
        await _bed.SqlAsync("create table t as select 1 as n");
        var statement = Relations.ForStatement();
        await statement.PrefetchAsync(["t"], [], default);

        await _bed.SqlAsync("insert into t values (2)");

        Assert.Equal(0, (await statement.FindAsync("t", default)).Table!.Version);
        Assert.Equal(1, (await Relations.ForStatement().FindAsync("t", default)).Table!.Version);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task ListViews_AfterRandomCreationsCopiesAndLossesOfMarkers_EqualsAScanOfAllNames()
    {
        var random = new Random(77);
        var tables = _bed.Get<TableCommitter>();
        var views = 0;
        for (var step = 0; step < 60; step++)
        {
            var name = $"r{random.Next(5)}";
            var all = await Relations.ListAsync("", default);
            await (random.Next(6) switch
            {
                _ when all.Exists(relation => relation.Name == name) => tables.DeleteAsync(name, default),
                0 or 1 => _bed.SqlAsync($"create table {name} (n int)"),
                2 => _bed.SqlAsync($"create view {name} as select 1 as n"),
                3 => _bed.SqlAsync($"create materialized view {name} as select 1 as n"),
                _ when all.Count > 0 => CopyAsync(all[random.Next(all.Count)].Name, name),
                _ => Task.CompletedTask,
            });
            foreach (var marker in await Store.ListAsync(ViewIndex.Container, "", default).ToListAsync())
            {
                if (random.Next(10) == 0) await Store.DeleteAsync(marker.Container, marker.Path, default);
            }

            var expected = (await Relations.ListAsync("", default)).FindAll(relation => relation.View is not null);
            Assert.Equal(expected.Select(view => view.Name), (await Relations.ListViewsAsync(default)).Select(view => view.Name));
            views += expected.Count;
        }

        Assert.InRange(views, 20, 300);
    }

    [Fact]
    public async Task ListViews_AViewUnderTheNameOfATableThatWasDeletedByHand_HasIt()
    {
        await _bed.SqlAsync("create table t (n int)");
        Directory.Delete(_bed.Folder["datasets", "t"], recursive: true);

        await _bed.SqlAsync("create materialized view t as select 1 as n");

        Assert.Equal("t", Assert.Single(await Relations.ListViewsAsync(default)).Name);
    }

    // As a user copies a folder, past the app.
    private async Task CopyAsync(string from, string to)
    {
        await _bed.Get<TableCommitter>().Deletion.RemoveVacantLogAsync(to, minAge: null, default);
        foreach (var file in await Store.ListAsync(DatasetFolders.Container, $"{from}/", default).ToListAsync())
        {
            await using var content = await Store.OpenReadAsync(file.Container, file.Path, default);
            await Store.WriteAsync(file.Container, to + file.Path[from.Length..], content, WriteCondition.None, default);
        }
    }
}
