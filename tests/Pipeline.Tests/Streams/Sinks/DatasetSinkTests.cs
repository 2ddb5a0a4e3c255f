using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Sinks;

public sealed class DatasetSinkTests : IDisposable
{
    private readonly DatasetBed _bed = new();
    private readonly Outputs _outputs = new();
    private readonly OpenFence _fence = new();

    public void Dispose()
    {
        _outputs.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Publish_OutputsOfSeveralCommits_JoinTheDatasetAtOnce()
    {
        await PublishAsync(Sink(), _outputs.Windowed(1, (0, 2, 0)), _outputs.Windowed(2, (1, 3, 0)));

        Assert.Equal(["S0|0.5|0", "S1|1.5|1", "S0|1.5|0", "S1|2.5|1", "S2|3.5|2"], await RowsAsync());
        var dataset = await _bed.Catalog.OpenAsync("bars", default);
        Assert.Equal(["symbol VARCHAR", "window_start TIMESTAMP", "vwap DOUBLE", "volume HUGEINT"], dataset.Columns.Select(c => $"{c.Name} {c.Type}"));
        Assert.Single(dataset.Files);
        Assert.Equal(1, await VersionsAsync());
    }

    [Fact]
    public async Task Publish_PartitionedByDay_GoesByTheWindowsStart()
    {
        await PublishAsync(Sink("""{ "dataset": "bars", "partitionBy": "day" }"""), _outputs.Windowed(1, (59, 1, 0), (60, 1, 0)));

        Assert.Equal(["2026-01-31 59.5", "2026-02-01 60.5"], await RowsAsync("date || ' ' || vwap"));
    }

    [Fact]
    public async Task Publish_RowsWithoutWindows_GoByTheirOwnTime()
    {
        await PublishAsync(Sink("""{ "dataset": "bars", "partitionBy": "day", "timeColumn": "window_start" }""", windowed: false), _outputs.Rows(4, 3));

        Assert.Equal(["2026-01-31 4.0", "2026-02-01 5.0", "2026-02-02 6.0"], await RowsAsync("date || ' ' || vwap"));
    }

    [Fact]
    public async Task Publish_OutputsThatComeAgainWithOthers_AreTakenOnce()
    {
        var (first, second) = (_outputs.Windowed(1, (0, 2, 0)), _outputs.Windowed(2, (1, 1, 0)));
        await PublishAsync(Sink(), first);

        await PublishAsync(Sink(), first);
        await PublishAsync(Sink(), first, second);

        Assert.Equal(["S0|0.5|0", "S1|1.5|1", "S0|1.5|0"], await RowsAsync());
        Assert.Equal(2, await VersionsAsync());
    }

    [Fact]
    public async Task Publish_ACorrectedWindow_TakesThePlaceOfTheFirst()
    {
        var sink = Sink();
        await PublishAsync(sink, _outputs.Windowed(1, (0, 2, 0), (1, 3, 0), (2, 1, 0)));
        await PublishAsync(sink, _outputs.Windowed(2, (0, 1, 1), (1, 0, 1)));

        Assert.Equal(["S0|100.5|0", "S0|2.5|0"], (await RowsAsync()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Publish_AWindowAndItsCorrectionTogether_HasTheLast()
    {
        await PublishAsync(Sink(), _outputs.Windowed(1, (0, 2, 0), (1, 1, 0)), _outputs.Windowed(2, (0, 1, 1)));

        Assert.Equal(["S0|1.5|0", "S0|100.5|0"], (await RowsAsync()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Publish_TotalsOfAStreamThatWasRemovedAndAppliedAgain_ReplacesThoseOfTheFirst()
    {
        await PublishAsync(Sink(), Total(1, 2, 0), Total(1, 3, 1));
        await PublishAsync(Sink(), Total(1, 1, 0, partition: 5));

        await PublishAsync(Sink(), Total(2, 1, 0));
        await PublishAsync(Sink(), Total(2, 2, 0, partition: 3));

        Assert.Equal(["S0|0.5|0", "S0|0.5|0", "S1|1.5|1"], (await RowsAsync()).Order(StringComparer.Ordinal));

        StreamOutput Total(int generation, int rows, int revision, int partition = 2) =>
            _outputs.Windowed(new StreamOrigin("vwap", generation, StreamStage.Input, partition, revision + 1), (0, rows, 0)) with { Windows = [new OutputWindow(0, 0, revision, 0, rows)] };
    }

    [Fact]
    public async Task Publish_AHostThatHasLostThePartition_WritesNothing()
    {
        _fence.Closed = true;

        await Assert.ThrowsAsync<StreamFencedException>(() => PublishAsync(Sink(), _outputs.Windowed(1, (0, 2, 0))));

        Assert.Empty(await RowsAsync());
    }

    [Fact]
    public async Task Publish_TwoHostsAtTheSameTime_TakeEachOutputOnce()
    {
        var outputs = Enumerable.Range(1, 6).Select(i => _outputs.Windowed(i, (i, 1, 0))).ToArray();

        await Task.WhenAll(PublishAsync(Sink(), outputs[..4]), PublishAsync(Sink(), outputs), PublishAsync(Sink(), outputs[..2]));

        Assert.Equal(Enumerable.Range(1, 6).Select(i => $"S0|{i}.5|0"), (await RowsAsync()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Publish_KilledAtAnyStep_IsWholeAfterTheNextAttempt()
    {
        for (var step = 1; ; step++)
        {
            var output = _outputs.Windowed(step, (step, 2, 0), (step + 1000, 1, 0));
            _bed.Store.KillAt(step);
            var killed = false;
            try
            {
                await PublishAsync(Sink(), output);
            }
            catch (StorageClient.KilledException)
            {
                killed = true;
                await PublishAsync(Sink(), output);
            }

            _bed.Store.KillAt(0);
            Assert.Equal(3 * step, (await RowsAsync()).Count);
            if (!killed)
            {
                Assert.True(step > 3, $"There were only {step} steps.");
                return;
            }
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Replay_FromATime_PutsTheNewWindowsInThePlaceOfTheOldOnes(bool compacted, bool clustered)
    {
        await PublishAsync(Sink(), _outputs.Windowed(1, (0, 1, 0), (1, 2, 0)));
        await PublishAsync(Sink(), _outputs.Windowed(2, [.. Enumerable.Range(2, 40).Select(m => (m, 1, 0))]));
        await PublishAsync(Sink(), _outputs.Windowed(new StreamOrigin("vwap", 1, StreamStage.Input, 5, 1), (10, 1, 0)));
        await PublishAsync(Sink(stream: "other"), _outputs.Windowed(new StreamOrigin("other", 1, StreamStage.Input, 2, 1), (10, 1, 0)));
        if (compacted) await CompactAsync();
        if (clustered) await ClusterAsync();
        var before = await VersionsAsync();

        var replayed = _outputs.Windowed(new StreamOrigin("vwap", 2, StreamStage.Input, 2, 1), (10, 1, 7), (11, 1, 7));
        await Sink().PublishAsync([replayed], new StreamReplay(Outputs.Minute(10)), _fence, default);

        List<string> expected = ["S0|0.5|0", "S0|1.5|0", "S1|2.5|1", .. Enumerable.Range(2, 8).Select(m => $"S0|{m}.5|0"), "S0|710.5|0", "S0|711.5|0", "S0|10.5|0", "S0|10.5|0"];
        Assert.Equal(expected.Order(StringComparer.Ordinal), (await RowsAsync()).Order(StringComparer.Ordinal));
        Assert.Equal(before + 1, await VersionsAsync());

        // A host of the old generation that has not heard of it adds nothing any more.
        await PublishAsync(Sink(), _outputs.Windowed(3, (50, 1, 0)));
        Assert.Equal(expected.Count, (await RowsAsync()).Count);
    }

    [Fact]
    public async Task Reset_RowsFromATime_LosesNoneFromBeforeIt()
    {
        for (var commit = 1; commit <= 4; commit++)
            await PublishAsync(Sink(windowed: false), _outputs.Rows(commit, 1) with { Enqueued = Outputs.Minute(commit) });

        await Sink(windowed: false).ResetAsync(new StreamOrigin("vwap", 2, StreamStage.Input, 2, 0), Outputs.Minute(2) + 1, _fence, default);

        // The third commit is of the time between the second and the third minute.
        Assert.Equal(["1.0", "2.0", "3.0"], (await RowsAsync("vwap")).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Reset_FromTheBeginning_RemovesWhatThePartitionHasWritten()
    {
        await PublishAsync(Sink(), _outputs.Windowed(1, (0, 1, 0)));
        await PublishAsync(Sink(windowed: false), _outputs.Rows(2, 5));
        await PublishAsync(Sink(), _outputs.Windowed(new StreamOrigin("vwap", 1, StreamStage.Input, 5, 1), (10, 1, 0)));

        await Sink().ResetAsync(new StreamOrigin("vwap", 2, StreamStage.Input, 2, 0), null, _fence, default);

        Assert.Equal(["S0|10.5|0"], await RowsAsync());
    }

    // As version 1.0.0 named them: a window, a commit with the list of its windows, a commit of rows, and files that it had compacted.
    [Fact]
    public async Task Replay_OfFilesFromBeforeDatasetsHadLogs_ReplacesTheirWindows()
    {
        Old("vwap.input-2.20260131T230000Z-20260131T230100Z.parquet", "0.5");
        Old("vwap.input-2.20260131T230500Z-20260131T230700Z.1-000000000004.parquet", "5.5", "6.5");
        await ListAsync("vwap.input-2.20260131T230500Z-20260131T230700Z.1-000000000004.parquet", new OutputWindow(Outputs.Minute(5), Outputs.Minute(6), 0, 0, 1), new OutputWindow(Outputs.Minute(6), Outputs.Minute(7), 0, 1, 1));
        Old("vwap.input-5.20260131T230900Z-20260131T231000Z.parquet", "9.5");
        Old("vwap.compacted-0123456789ab-0000.parquet", "7.5", "8.5");
        Old("vwap.input-2.20260131T230800Z-20260131T230900Z.parquet", "8.5");
        await File.WriteAllTextAsync(_bed.Folder["datasets", "bars", "_compaction.json"],
            """{"compacted":["bars/vwap.compacted-0123456789ab-0000.parquet"],"replaced":["bars/vwap.input-2.20260131T230800Z-20260131T230900Z.parquet"]}""");
        Directory.CreateDirectory(_bed.Folder["datasets", "bars", "_compactions"]);
        await File.WriteAllTextAsync(_bed.Folder["datasets", "bars", "_compactions", "vwap.compacted-0123456789ab-0000.parquet.json"],
            """{"series":"vwap","tag":"1","sources":[{"path":"bars/vwap.input-2.20260131T230700Z-20260131T230800Z.parquet","rows":1},{"path":"bars/vwap.input-2.20260131T230800Z-20260131T230900Z.parquet","rows":1}]}""");
        Assert.Equal(["0.5", "5.5", "6.5", "7.5", "8.5", "9.5"], (await RowsAsync("vwap")).Order(StringComparer.Ordinal));

        await Sink().PublishAsync([_outputs.Windowed(new StreamOrigin("vwap", 2, StreamStage.Input, 2, 1), (6, 1, 7), (8, 1, 7))], new StreamReplay(Outputs.Minute(6)), _fence, default);

        Assert.Equal(["0.5", "5.5", "706.5", "708.5", "9.5"], (await RowsAsync("vwap")).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("""{ "dataset": "_bars" }""", true, "/dataset", "must not begin with '_'")]
    [InlineData("""{ "dataset": "a/b" }""", true, "/dataset", "'/'")]
    [InlineData("""{ "dataset": "bars", "partitionBy": "week" }""", true, "/partitionBy", "is not one of: month, day, hour")]
    [InlineData("""{ "dataset": "bars", "partitionBy": "day" }""", false, "/timeColumn", "has no windows: specify the time column")]
    [InlineData("""{ "dataset": "bars", "partitionBy": "day", "timeColumn": "window_star" }""", false, "/timeColumn", "Did you mean 'window_start'?")]
    [InlineData("""{ "dataset": "bars", "partitionBy": "day", "timeColumn": "vwap" }""", false, "/timeColumn", "is DOUBLE")]
    [InlineData("""{ "dataset": "bars", "timeColumn": "window_start" }""", true, "/timeColumn", "no effect without 'partitionBy'")]
    [InlineData("""{ "dataset": "bars", "compression": "zip" }""", true, "/compression", "is not one of: zstd")]
    public void Read_WhatMakesNoSense_IsRefusedWithItsPlace(string json, bool windowed, string pointer, string detail)
    {
        var (_, faults) = Read(json, windowed);

        var fault = Assert.Single(faults);
        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(detail, fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bars/date=2026-01-31/a.b.shuffle-0.20260131T230000Z-20260131T230000500000Z.parquet", "a.b", "shuffle-0")]
    [InlineData("bars/vwap.input-12.00010101T000000Z-99991231T235959999999Z.3-000000000012.parquet", "vwap", "input-12")]
    public void FileName_OfVersion1_IsRead(string path, string stream, string place)
    {
        Assert.True(SinkFileName.TryParse(path, out var name));
        Assert.Equal((stream, place), (name.Stream, name.Place));
        Assert.False(DatasetFolders.IsUploaded($"bars/{path[(path.LastIndexOf('/') + 1)..]}"));
    }

    [Theory]
    [InlineData("bars/part-0.parquet")]
    [InlineData("bars/vwap.compacted-0123456789ab-0000.parquet")]
    [InlineData("bars/vwap.input-2.20260131T230000Z-20269931T230000Z.parquet")]
    [InlineData("bars/job.run.00001.parquet")]
    public void FileName_OfAnother_IsNotTaken(string path) => Assert.False(SinkFileName.TryParse(path, out _));

    private Task PublishAsync(IStreamSink sink, params StreamOutput[] outputs) => sink.PublishAsync(outputs, null, _fence, default);

    private IStreamSink Sink(string json = """{ "dataset": "bars" }""", bool windowed = true, string stream = "vwap")
    {
        var (sink, faults) = Read(json, windowed, stream);
        Assert.Empty(faults);
        return sink!;
    }

    private (IStreamSink? Sink, IReadOnlyList<SpecFault> Faults) Read(string json, bool windowed, string stream = "vwap")
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(JsonElement.Parse(json), faults);
        var sink = new DatasetSinkKind(_bed.Sinks()).Read(reader, new StreamSinkContext(stream, "trades", 0, windowed, Outputs.Columns));
        reader.End();
        return (sink, faults);
    }

    private async Task CompactAsync()
    {
        const string Id = "0123456789ab";
        Assert.Equal(1, await _bed.Compactor.PlanAsync("bars", Id, new CompactionOptions { MinFiles = 2 }, default));
        Assert.True(await _bed.Compactor.WriteAsync("bars", Id, 0, default));
        Assert.True(await _bed.Compactor.SwitchAsync("bars", Id, default));
        await _bed.Compactor.FinishAsync("bars", Id, default);
    }

    private async Task ClusterAsync()
    {
        const string Id = "0123456789ab";
        await _bed.Tables.CommitAsync("bars", _ => new TableChange("CLUSTER BY") { Columns = [], ClusterBy = ["symbol", "vwap"] }, default);
        var plan = await _bed.Compactor.PlanAsync("bars", Id, new CompactionOptions(), SortScope.Unsorted, default);
        Assert.Equal((2, 2), (plan.Runs.Count, plan.Files.Count));
        for (var i = 0; i < 2; i++)
        {
            Assert.True(await _bed.Compactor.WriteRunAsync("bars", Id, i, default));
            Assert.True(await _bed.Compactor.WriteAsync("bars", Id, i, default));
        }

        Assert.True(await _bed.Compactor.SwitchAsync("bars", Id, default));
    }

    private void Old(string name, params string[] values)
    {
        Directory.CreateDirectory(_bed.Folder["datasets", "bars"]);
        _outputs.Duck.Write($"SELECT 'S' AS symbol, TIMESTAMP '2026-01-31 23:00:00' AS window_start, v::DOUBLE AS vwap, 1::DECIMAL(38,0) AS volume FROM (VALUES ({string.Join("), (", values)})) t(v)", _bed.Folder["datasets", "bars", name]);
    }

    private async Task ListAsync(string name, params OutputWindow[] windows)
    {
        Directory.CreateDirectory(_bed.Folder["datasets", "bars", "_windows"]);
        await File.WriteAllTextAsync(_bed.Folder["datasets", "bars", "_windows", $"{name}.json"], JsonSerializer.Serialize(windows));
    }

    private Task<List<string>> RowsAsync(string sql = "symbol || '|' || vwap || '|' || volume") => _bed.RowsAsync("bars", sql);

    private Task<int> VersionsAsync() => Task.FromResult(Directory.GetFiles(_bed.Folder["datasets", "bars", "_delta_log"], "*.json").Length);
}
