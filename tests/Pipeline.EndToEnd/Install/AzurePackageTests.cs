using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Kafka;
using SkiaSharp;

namespace Pipeline.EndToEnd.Install;

/// <summary>A job of every kind, from the folder that azd deploys. Between them, they load every native library.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class AzurePackageTests(PublishedAzureApp azure) : IClassFixture<PublishedAzureApp>
{
    [Fact]
    public async Task Package_IsCompiledAhead_AndHasOnlyWhatRunsOnLinux()
    {
        await azure.EnsureStartedAsync();

        AzurePackage.AssertComplete(azure.Package.Path);
        var assemblies = Directory.GetFiles(azure.Package.Path, "Pipeline.*.dll");
        Assert.All(assemblies, file => Assert.True(AzurePackage.IsReadyToRun(file), file));
    }

    [Fact]
    public async Task Doctor_LoadsEveryLibrary_AndFindsNoProblem()
    {
        await azure.EnsureStartedAsync();

        var report = await azure.RunAsync("doctor", "--timeout", "240");

        Assert.Matches("ok +PyTorch .*trained a tiny model", report);
        Assert.Matches("ok +posix_spawn +/", report);
        Assert.All(["DuckDB", "SkiaSharp", "ONNX Runtime", "librdkafka"], library => Assert.Matches($@"ok +{library} +v?\d", report));
    }

    [Fact]
    public async Task Batch_Flights_EqualsDuckDb()
    {
        await azure.EnsureStartedAsync();
        var sample = Sample("batch/flights-by-month.json");
        var lines = JsonNode.Parse(await File.ReadAllTextAsync(sample))!["query"]!.AsArray();
        var query = string.Join(' ', lines.Select(line => (string?)line));

        await azure.RunAsync("run", sample, "--save", "flights.parquet");

        using var duckDb = new TestData();
        duckDb.Execute($"create view flights as from read_parquet('{Sample("data/flights")}/*/*.parquet', hive_partitioning = true)");
        Assert.Equal(7, duckDb.Ask(query).Count);
        Assert.Equal(duckDb.Ask(query), duckDb.Ask($"from '{Path.Combine(azure.Folder, "flights.parquet")}'"));
    }

    [Fact]
    public async Task Merge_InsertsUpdatesAndDeletes()
    {
        await azure.EnsureStartedAsync();
        await azure.RunAsync("query", "create table stock as from (values (1, 10), (2, 20), (3, 30)) t(id, n)");

        await azure.RunAsync("query", """
            merge into stock using (values (2, 5), (3, 0), (4, 40)) c(id, n) on stock.id = c.id
            when matched and c.n = 0 then delete when matched then update set n = c.n when not matched then insert values (c.id, c.n)
            """);

        Assert.Equal("id,n\n1,10\n2,5\n4,40\n", await azure.RunAsync("query", "from stock order by id", "-o", "csv"));
    }

    [Fact]
    public async Task Stream_WritesToAKafkaTopic()
    {
        await azure.EnsureStartedAsync();
        await WriteAsync("doubled.json", $$"""
            { "name": "doubled", "hub": "trades", "columns": { "n": "BIGINT" }, "query": "select 2 * n as n from trades",
              "sinks": [{ "kafka": "other", "topic": "{{KafkaClients.Topic}}" }] }
            """);
        await azure.RunAsync("stream", "apply", "doubled.json");

        var events = await WriteAsync("numbers.jsonl", string.Join('\n', Enumerable.Range(1, 3).Select(n => $$"""{ "n": {{n}} }""")));
        await azure.RunAsync("send", "trades", events, "--connection", azure.App.EventHubs);

        await Poll.ValueAsync(() => azure.Kafka.Count, count => count >= 3);
        using var consumer = KafkaClients.Consumer(azure.Kafka.Endpoint, "test");
        Assert.Equal([2, 4, 6], consumer.Take(3).Select(record => (int)JsonNode.Parse(record.Message.Value!)!["n"]!).Order());
    }

    [Fact]
    public async Task Train_OnATable_PredictsNewRows()
    {
        await azure.EnsureStartedAsync();

        await TinyTable.TrainAndPredictAsync(azure.Folder, azure.RunAsync);
    }

    [Fact]
    public async Task Train_OnPngImages_TellsDarkFromLight()
    {
        await azure.EnsureStartedAsync();
        for (var i = 0; i < 20; i++)
        {
            await WritePngAsync($"shades/dark/{i}.png", (byte)i);
            await WritePngAsync($"shades/light/{i}.png", (byte)(255 - i));
        }
        await azure.RunAsync("upload", "shades", "shades");

        await azure.RunAsync("run", await WriteAsync("shades.json", """
            { "kind": "training", "name": "shades", "model": "logistic", "epochs": 5, "batchSize": 8,
              "data": { "dataset": "shades", "image": { "column": "image", "width": 8, "height": 8, "channels": 1 }, "label": "label" } }
            """));

        await azure.RunAsync("predict", "shades", "shades", "--save", "shades.parquet");
        using var duckDb = new TestData();
        var right = $"select count(*) as n from '{Path.Combine(azure.Folder, "shades.parquet")}' where prediction = label";
        Assert.Equal(["""{"n":40}"""], duckDb.Ask(right));
    }

    [Fact]
    public async Task Predict_WithAnImportedOnnxModel_EqualsPyTorch()
    {
        await azure.EnsureStartedAsync();
        var imported = Path.Combine(Repository.Root, "tests/Pipeline.EndToEnd/Training/Imported");
        await azure.RunAsync("models", "import", Path.Combine(imported, "binary.onnx"), "--features", "a,b,c", "--classes", "0,1");

        var rows = await azure.RunAsync("predict", "binary", Path.Combine(imported, "rows.json"), "-o", "csv");

        var expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(imported, "binary.json")))!.AsArray();
        var predicted = rows.TrimEnd().Split('\n')[1..].Select(row => row.Split(',')).ToList();
        Assert.Equal(expected.Select(row => row![0]!.ToString()), predicted.Select(row => row[^2]));
        Assert.All(expected.Zip(predicted), pair =>
            Assert.Equal((double)pair.First![1]!, double.Parse(pair.Second[^1], CultureInfo.InvariantCulture), 1e-5));
    }

    [Fact]
    public async Task Simulation_GivesTheLocalRuntimesFigures()
    {
        await azure.EnsureStartedAsync();
        const string Heat = """{ "kind": "simulation", "name": "heat", "program": "heat", "parameters": { "cells": 20 }, "steps": 50 }""";
        await using var local = await RunningApp.StartAsync();

        var (expected, actual) = (await local.RunAsync(Heat), await azure.App.RunAsync(Heat));

        Assert.NotEmpty(expected.Rows);
        Assert.Equal(expected.Rows.Select(row => row.GetRawText()), actual.Rows.Select(row => row.GetRawText()));
    }

    [Fact]
    public async Task Grid_WithAQuorumOfVolunteers_FindsTheLongestSequence()
    {
        await azure.EnsureStartedAsync();
        await azure.RunAsync("upload", Sample("collatz/data/collatz/collatz.wasm"), "collatz");

        var rows = await azure.RunAsync("run", await WriteAsync("collatz.json", Collatz.Spec(quorum: 2)), "--volunteers", "2", "-o", "csv");

        Assert.Contains(Collatz.Longest, rows, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_CommitsTheRowsOfEachTask()
    {
        await azure.EnsureStartedAsync();

        await azure.RunAsync(
            "exec", "--count", "3", "--stdout", "n.csv", "--rows", "n.csv", "--into", "printed", "--", "printf", "n\n{task}\n");

        Assert.Equal("n\n0\n1\n2\n", await azure.RunAsync("query", "from printed order by n", "-o", "csv"));
    }

    [Fact]
    public async Task Workflow_RunsItsStepsInOrder()
    {
        await azure.EnsureStartedAsync();

        await azure.RunAsync("run", await WriteAsync("steps.json", """
            { "kind": "workflow", "name": "steps", "steps": {
              "total": { "tables": { "t": "numbers" }, "query": "select sum(n)::int as n from t", "output": { "dataset": "total" } },
              "numbers": { "query": "select range as n from range(5)", "output": { "dataset": "numbers" } } } }
            """));

        Assert.Equal("n\n10\n", await azure.RunAsync("query", "from total", "-o", "csv"));
    }

    private static string Sample(string path) => Path.Combine(Repository.Root, "samples", path);

    private async Task<string> WriteAsync(string name, string text)
    {
        await File.WriteAllTextAsync(Path.Combine(azure.Folder, name), text);
        return name;
    }

    private async Task WritePngAsync(string name, byte shade)
    {
        using var bitmap = new SKBitmap(8, 8);
        bitmap.Erase(new SKColor(shade, shade, shade));
        using var png = bitmap.Encode(SKEncodedImageFormat.Png, 100);
        var path = Path.Combine(azure.Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllBytesAsync(path, png.ToArray());
    }
}
