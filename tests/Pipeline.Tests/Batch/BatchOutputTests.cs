using Pipeline.Storage;

namespace Pipeline.Tests.Batch;

/// <summary>Datasets that jobs write: whole or not at all, once, and as the mode says.</summary>
public sealed class BatchOutputTests : IDisposable
{
    private readonly BatchBed _bed = new();

    public BatchOutputTests() => _bed.Add("s/a.parquet", "SELECT i::BIGINT AS id, 'k' || i % 3 AS k FROM range(9) r(i)");

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Run_BeforeItsCommit_NobodySeesAnyRow()
    {
        var (run, _) = await _bed.RunStagesAsync(Spec("select * from s", "o"));
        Assert.DoesNotContain(await _bed.Get<DatasetCatalog>().ListAsync(default), d => d.Name == "o");

        await _bed.Activities.RunFinalTask(run, default);
        await _bed.Activities.RunFinalTask(run, default);

        Assert.Equal(9, (await _bed.ValuesAsync("o", "id")).Count);
        Assert.True((await _bed.Get<DatasetCatalog>().DescribeAsync("o", default)).Closed);
    }

    [Fact]
    public async Task Append_ToAPlainFolder_KeepsItsRows()
    {
        _bed.Add("o/old.parquet", "SELECT 100::BIGINT AS id, 'old' AS k");

        await _bed.RunAsync(Spec("select * from s where id < 2", "o", "append"));

        Assert.Equal(["0", "1", "100"], await _bed.ValuesAsync("o", "id"));
    }

    [Fact]
    public async Task Append_TheSameJobStartedAgain_DoesNotDoubleItsRows()
    {
        await _bed.RunAsync(Spec("select 100::bigint as id, 'x' as k", "o"), "first");
        await _bed.RunAsync(Spec("select * from s where id < 2", "o", "append"), run: "aaaaaaaaaaaa");

        await _bed.RunAsync(Spec("select * from s where id < 2", "o", "append"), run: "bbbbbbbbbbbb");

        Assert.Equal(["0", "1", "100"], await _bed.ValuesAsync("o", "id"));
    }

    [Fact]
    public async Task Replace_AReaderOfTheVersionBefore_StillHasItsRows()
    {
        await _bed.RunAsync(Spec("select * from s where id < 3", "o"), "first");
        var before = await _bed.Get<DatasetCatalog>().OpenAsync("o", default);

        await _bed.RunAsync(Spec("select 'text' as other", "o", "replace"));

        Assert.Equal(["text"], await _bed.ValuesAsync("o", "other"));
        Assert.All(before.Files, f => Assert.True(File.Exists(_bed.Folder["datasets", f.Object.Path])));
    }

    [Fact]
    public async Task Replace_AFolderWhoseFilesDoNotGoTogether_MendsIt()
    {
        _bed.Add("o/a.parquet", "SELECT 1 AS x");
        _bed.Add("o/b.parquet", "SELECT 'text' AS x");

        await _bed.RunAsync(Spec("select id from s where id = 5", "o", "replace"));

        Assert.Equal(["5"], await _bed.ValuesAsync("o", "id"));
    }

    [Fact]
    public async Task ReplacePartitions_ThoseWithoutNewRows_Stay()
    {
        await _bed.RunAsync(Spec("select id, k from s", "o", partitionBy: "k"), "first");

        await _bed.RunAsync(Spec("select id + 100 as id, k from s where k = 'k1'", "o", "replace-partitions", "k"));

        Assert.Equal(["k0 0", "k0 3", "k0 6", "k1 101", "k1 104", "k1 107", "k2 2", "k2 5", "k2 8"], await _bed.ValuesAsync("o", "k || ' ' || id"));
    }

    [Theory]
    [InlineData("'Apple Inc.'", "Apple Inc.")]
    [InlineData("'NULL'", "NULL")]
    [InlineData("''", "")]
    [InlineData("NULL::VARCHAR", null)]
    [InlineData("'a/b=c%20 ü'", "a/b=c%20 ü")]
    [InlineData("TIMESTAMP '2026-01-02 03:04:05.5'", "2026-01-02 03:04:05.5")]
    public async Task Run_PartitionedByAnyValue_GivesItBack(string value, string? text)
    {
        await _bed.RunAsync(Spec($"select 1 as id, {value} as k", "o", partitionBy: "k"));

        Assert.Equal([text], await _bed.ValuesAsync("o", "k"));
    }

    [Fact]
    public async Task Run_PartitionedByAValueLongerThanAFolderName_SaysSo()
    {
        var (run, _) = await _bed.RunStagesAsync(Spec("select 1 as id, repeat('long', 200) as k", "o", partitionBy: "k"));

        Assert.Contains("A value of k is too long", (await _bed.Activities.RunFinalTask(run, default)).Report.Error!.Message, StringComparison.Ordinal);
    }

    // Numbers, texts and times that other programs do not know come back as they were.
    [Theory]
    [InlineData("170141183460469231731687303715884105::HUGEINT", "HUGEINT")]
    [InlineData("18446744073709551615::UBIGINT", "UBIGINT")]
    [InlineData("TIMESTAMP '2026-01-02 03:04:05.123456'", "TIMESTAMP")]
    [InlineData("TIMESTAMP_NS '2026-01-02 03:04:05.123456789'", "TIMESTAMP_NS")]
    [InlineData("TIME '03:04:05.5'", "TIME")]
    [InlineData("'6ba7b810-9dad-11d1-80b4-00c04fd430c8'::UUID", "UUID")]
    [InlineData("INTERVAL 3 DAY", "INTERVAL")]
    [InlineData("{'a': [1::HUGEINT], 'b': DATE '2026-01-02'}", "STRUCT(a HUGEINT[], b DATE)")]
    public async Task Run_ATypeThatDeltaLacks_ComesBack(string value, string type)
    {
        await _bed.RunAsync(Spec($"select {value} as x", "o"));

        Assert.Equal([$"{type} {_bed.Duck.Value($"SELECT ({value})::VARCHAR")}"], await _bed.ValuesAsync("o", "typeof(x) || ' ' || x::VARCHAR"));
    }

    [Fact]
    public async Task Append_AWiderTypeAndAColumnMore_GrowTheDataset()
    {
        await _bed.RunAsync(Spec("select 1::integer as id", "o"), "first");

        await _bed.RunAsync(Spec("select 5000000000 as id, 'new' as k", "o", "append"));

        Assert.Equal(["1 -", "5000000000 new"], await _bed.ValuesAsync("o", "id || ' ' || coalesce(k, '-')"));
        Assert.Equal(["BIGINT", "VARCHAR"], (await _bed.Get<DatasetCatalog>().OpenAsync("o", default)).Columns.Select(c => c.Type));
    }

    [Theory]
    [InlineData("select 'text' as id, 'x' as k", "append", "", "/output/dataset",
        "column 'id' is BIGINT in the dataset but VARCHAR in the new rows")]
    [InlineData("select 1 as id, 'x' as k", "append", "k", "/output/partitionBy", "is not partitioned")]
    [InlineData("select 1 as id, 'x' as k", "fail", "", "/output/dataset", "has data")]
    [InlineData("select 1 as id, 'x' as k", "replace-partitions", "", "/output/partitionBy", "requires the dataset's partition columns")]
    public async Task Check_WhatDoesNotFit_IsSaidBeforeAnythingRuns(string query, string mode, string partitionBy, string pointer, string detail)
    {
        await _bed.RunAsync(Spec("select * from s", "o"), "first");

        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => _bed.CheckAsync(Spec(query, "o", mode, partitionBy)))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(detail, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_AnotherJobWasFirst_LeavesNothing()
    {
        var (run, _) = await _bed.RunStagesAsync(Spec("select * from s", "o", partitionBy: "k"));
        await _bed.RunAsync(Spec("select 1 as id", "o"), "other");

        var outcome = await _bed.Activities.RunFinalTask(run, default);

        Assert.Contains("has data", outcome.Report.Error!.Message, StringComparison.Ordinal);
        Assert.Equal(["1"], await _bed.ValuesAsync("o", "id"));
        Assert.Single(Directory.GetFiles(_bed.Folder["datasets", "o"], "*.parquet", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Run_AStageFails_LeavesNothing()
    {
        var outcome = await _bed.PlanAsync(Spec("select error('no') as x", "o"));

        Assert.NotNull((await _bed.Activities.RunFinalTask(outcome.Run, default)).Report.Error);
        Assert.False(Directory.Exists(_bed.Folder["datasets", "o"]));
    }

    // A job that is cancelled at its last moment has committed already.
    [Theory]
    [InlineData("append", "100")]
    [InlineData("replace", "0,1,2")]
    public async Task Cancel_AfterTheCommit_TakesItsRowsBackUnlessNothingWouldBeLeft(string mode, string expected)
    {
        await _bed.RunAsync(Spec("select 100::bigint as id, 'x' as k", "o"), "first");
        await _bed.RunAsync(Spec("select * from s where id < 3", "o", mode), "second");

        await _bed.CleanUpAsync("second");

        Assert.Equal(expected.Split(','), await _bed.ValuesAsync("o", "id"));
    }

    private static string Spec(string query, string dataset, string mode = "fail", string partitionBy = "") =>
        $$"""{ "kind": "batch", "name": "n", "tables": { "s": "s" }, "query": "{{query.Replace("\"", "\\\"", StringComparison.Ordinal)}}", "output": { "dataset": "{{dataset}}", "mode": "{{mode}}", "partitionBy": [{{(partitionBy.Length > 0 ? $"\"{partitionBy}\"" : "")}}] } }""";
}
