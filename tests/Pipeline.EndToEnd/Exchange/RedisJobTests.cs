using Pipeline.Client;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Exchange;

/// <summary>Jobs of the real executable, whose messages go through Redis over TLS.</summary>
[Trait("Tier", "Full")]
public sealed class RedisJobTests(RedisJobTests.Fixture app) : IClassFixture<RedisJobTests.Fixture>
{
    // Twice what a job's short first tasks send, so that the closure comes early in longer ones.
    private const int PushesBeforeClosure = 200;

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Simulation_WhoseConnectionsAreClosed_RollsBack_AndHasTheSameResult()
    {
        const string Spec = """
            { "kind": "simulation", "name": "plate", "program": "heat", "parameters": { "cells": 32 }, "ranks": 4, "hosts": 4,
              "steps": 1000, "outputs": { "every": 1000, "dataset": "plates", "mode": "append" } }
            """;
        var client = await app.ConnectAsync();
        await RunAsync(client, Spec);

        var closing = app.Redis.CloseConnectionsAfterAsync(PushesBeforeClosure);
        var disturbed = await RunAsync(client, Spec);

        await closing;
        Assert.InRange(disturbed.Statistics["attempts"], 2, 3);
        const string Copies = "select copies, count(*) cells from (select count(*) copies from plates group by step, y, x, u) group by all";
        var row = Assert.Single(await client.QueryAsync<Dictionary<string, long>>(Copies).ToListAsync());
        Assert.Equal((2, 2 * 32 * 32), (row["copies"], row["cells"]));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Training_WhoseConnectionsAreClosed_RollsBack_AndHasTheSameWeights()
    {
        const string Spec = """
            { "kind": "training", "name": "line", "workers": 2, "epochs": 1, "batchSize": 16, "seed": 3, "loss": "huber",
              "model": { "layers": ["linear"] }, "data": { "dataset": "points", "features": ["a"], "label": "y" },
              "options": { "slices": 2, "checkpointEvery": 1000 } }
            """;
        var client = await app.ConnectAsync();
        await RunAsync(client, """
            { "kind": "batch", "name": "points",
              "query": "create table points as select range / 8000 a, range / 4000 + 1 y from range(8000)" }
            """);
        var undisturbed = await CountMessagesAsync();

        var closing = app.Redis.CloseConnectionsAfterAsync(PushesBeforeClosure);
        var disturbed = await CountMessagesAsync();

        await closing;
        Assert.True(disturbed > undisturbed, "No round was repeated.");
        Assert.Equal(await WeightsAsync(1), await WeightsAsync(2));

        // Besides its messages, a channel sets one key when it opens, and pushes one frame when it closes.
        async Task<int> CountMessagesAsync()
        {
            var before = app.Redis.CountCalls("rpush") - app.Redis.CountCalls("set");
            await RunAsync(client, Spec);
            return app.Redis.CountCalls("rpush") - app.Redis.CountCalls("set") - before;
        }

        // The file's header has the model's version.
        async Task<byte[]> WeightsAsync(int version)
        {
            using var file = new MemoryStream();
            await client.SaveModelFileAsync("line", version, "model.safetensors", file);
            return file.ToArray()[(sizeof(long) + (int)BitConverter.ToInt64(file.GetBuffer()))..];
        }
    }

    private static async Task<JobOutput> RunAsync(PipelineClient client, string spec)
    {
        var id = (await client.SubmitAsync(spec)).Id;
        var job = await Poll.UntilAsync(() => client.GetJobAsync(id), job => job.Status is JobStatus.Completed or JobStatus.Failed);
        Assert.Null(job.Error);
        Assert.DoesNotContain(job.Output!.Warnings ?? [], warning => warning.Contains("went through blobs", StringComparison.Ordinal));
        return job.Output;
    }

    public sealed class Fixture : IAsyncLifetime
    {
        private readonly TemporaryFolder _folder = new();
        private Task? _starting;
        private AzuriteAccount? _account;
        private MemberProcess? _member;

        internal TlsRedisServer Redis { get; } = new();

        public ValueTask InitializeAsync() => ValueTask.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            if (_member is not null) await _member.DisposeAsync();
            if (_account is not null) await _account.DisposeAsync();
            await Redis.DisposeAsync();
            _folder.Dispose();
        }

        /// <summary>Starts the servers at the first call, so that a test can be skipped.</summary>
        internal async Task<PipelineClient> ConnectAsync()
        {
            await (_starting ??= StartAsync());
            return new PipelineClient(_member!.Http);
        }

        private async Task StartAsync()
        {
            Assert.SkipUnless(OperatingSystem.IsLinux(), "Only on Linux does SSL_CERT_FILE make .NET trust a certificate.");
            await Redis.StartAsync();
            _account = await AzuriteAccount.StartAsync(NodeTools.Folder, default);
            _member = new MemberProcess(_folder["member"], new Dictionary<string, string>
            {
                ["AzureWebJobsStorage"] = _account.ConnectionString,
                ["PipelineRedisConnection"] = Redis.ConnectionString,
                ["SSL_CERT_FILE"] = Redis.Certificate,
            }, "--role", "tasks", "--slots", "4");
            await _member.StartAsync(default);
        }
    }
}
