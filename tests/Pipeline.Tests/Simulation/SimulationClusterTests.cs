using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Simulation;

/// <summary>Simulations in the test cluster: what each host sends and reads, and what happens when a transport cannot be used.</summary>
[Trait("Tier", "Full")]
public sealed class SimulationClusterTests(SimulationClusterTests.Fixture fixture) : IClassFixture<SimulationClusterTests.Fixture>
{
    private const string Flow = """ "program": "shallow-water", "parameters": { "rows": 64, "columns": 128 } """;

    private readonly TestCluster _cluster = fixture.Cluster;
    private readonly ClusterSession _session = new(fixture.Cluster);

    [Theory]
    [InlineData(Flow)]
    [InlineData(""" "program": "all-reduce" """)]
    public async Task Messages_OfAHost_GrowWithTheLogarithmOfTheHosts(string program)
    {
        var two = await ShareAsync(2);
        foreach (var hosts in TestTier.IsLong ? Enumerable.Range(3, 14) : [4, 9, 16])
        {
            var (share, rounds) = (await ShareAsync(hosts), (int)Math.Ceiling(Math.Log2(hosts)));

            Assert.InRange(share.Messages, two.Messages, 2 * rounds * two.Messages);
            // A range of ranks that is no power of two is reduced to several subtrees.
            Assert.InRange(share.Bytes, 1, (int.IsPow2(hosts) ? 1 : 3) * rounds * two.Bytes);
        }

        async Task<(int Messages, long Bytes)> ShareAsync(int hosts)
        {
            await RunAsync("blobs", $""" {program}, "ranks": {hosts}, "hosts": {hosts}, "steps": 1 """);
            var bySender = Requests("PUT", "/messages/").ToLookup(request => Path.GetFileName(request.FullPath).Split('-')[^2]);
            return (bySender.Max(sent => sent.Count()), bySender.Max(sent => sent.Sum(request => request.Bytes)));
        }
    }

    [Theory]
    [InlineData(4, 4, 1.2)]
    [InlineData(1, 4, 1.3)]
    [LongData(3, 8, 2.5)]
    public async Task Checkpoint_OfOtherHosts_IsReadByTile(int before, int after, double times)
    {
        const string Heat = """ "program": "heat", "parameters": { "cells": 1024 } """;
        const int GridBytes = 8 << 20;
        var first = await RunAsync("direct", $""" {Heat}, "ranks": {before}, "hosts": {before}, "steps": 1 """);

        await RunAsync("direct", $""" {Heat}, "ranks": {after}, "hosts": {after}, "steps": 2, "from": "{first.Id}" """);

        Assert.InRange(Requests("GET", "/checkpoints/").Sum(request => request.Bytes), GridBytes, times * GridBytes);
    }

    [Fact]
    public async Task Fields_AfterAKillAnOutageAndAContinuation_AreInTheTableOnce_WithTheSameBits()
    {
        await RunAsync("direct", Spec("plain", 40, 1));
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.FullPath.Contains("/outputs/000000000020/"));
        var running = RunAsync("direct", Spec("killed", 40, 3));
        await _cluster.RestartAsync(await held.Sent);
        held.Release();
        var killed = (await running).Output!;
        Assert.All(Requests("PUT", "/messages/"), request => Assert.Contains("address", request.FullPath, StringComparison.Ordinal));
        var half = await RunAsync("redis", Spec("halves", 20, 2));
        await RunAsync("direct", Spec("halves", 40, 3) + $""", "from": "{half.Id}" """);

        Assert.Equal(2, killed.Statistics["attempts"]);
        Assert.Contains("Messages went through blobs, which is slower. It is down.", half.Output!.Warnings!);
        Assert.Equal($"3:3:{3 * 64 * 128}", await _session.RunAsync("""
            select runs, copies, count(*)
            from (select count(distinct run) runs, count(*) copies from flows group by step, time, latitude, longitude, height, u, v)
            group by all
            """));

        static string Spec(string run, int steps, int hosts) => $$"""
            {{Flow}}, "ranks": 3, "hosts": {{hosts}}, "steps": {{steps}},
            "outputs": { "every": 20, "dataset": "flows", "mode": "append", "run": "{{run}}" }
            """;
    }

    [Fact]
    public async Task Messages_OfDataWithAPolicy_AvoidATransportInAnotherRegion_AndTheTableInheritsIt()
    {
        await _session.RunAsync("create table plate as select y, x, x * y t from range(8) a(y), range(8) b(x)");
        await _session.SendAsync(HttpMethod.Put, "datasets/plate/policy", """{ "regions": ["westeurope"] }""");
        _cluster.ExpireCaches();

        var job = await RunAsync("redis", """
            "program": "heat", "parameters": { "initial": { "dataset": "plate" } }, "hosts": 2, "steps": 2,
            "outputs": { "dataset": "cooled" }
            """);

        Assert.Equal(1, job.Output!.Statistics["attempts"]);
        Assert.Contains("Messages went through blobs, which is slower. It is abroad.", job.Output.Warnings!);
        var policy = await _cluster.AnyHost().SendAsync(HttpMethod.Get, "datasets/cooled/policy");
        Assert.Contains("\"regions\":[\"westeurope\"]", policy.Body, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Initial_FromALargeTable_GivesEachRankItsCells()
    {
        await _session.RunAsync(
            "create table large as select y, x, y * 2000.0 + x t from range(1000) a(y), range(1100) b(x) order by hash(t)");

        await RunAsync("direct", """
            "program": "heat", "parameters": { "initial": { "dataset": "large" } }, "hosts": 2, "steps": 1,
            "outputs": { "dataset": "spread" }
            """);

        Assert.Equal("1100000", await _session.RunAsync("select count(*) from spread where step = 0 and u = y * 2000 + x"));
    }

    [Fact]
    public async Task Auto_ForAShortRun_ChoosesOneHost_AndSaysWhy()
    {
        var job = await RunAsync("blobs", Flow + """, "hosts": "auto", "innerSteps": "auto", "steps": 7 """);

        Assert.Matches("^Chose 1 host, .* and 1 inner step: a step takes .* too short", Assert.Single(job.Output!.Warnings!));
    }

    [Fact]
    public async Task Probe_OfATransportThatIsDown_MeasuresBlobs_AndSaysWhy()
    {
        var (transport, _) = await ExchangeCost.MeasureOrFallBackAsync(_cluster.AnyHost().Get<PeerExchange>(), "redis", "probe/", default);

        Assert.Equal("blobs, as Redis failed: It is down", transport);
    }

    private List<StorageRequest> Requests(string method, string folder) =>
        _cluster.Storage.TakeRequests()
            .FindAll(request => request.Method == method && request.FullPath.Contains(folder, StringComparison.Ordinal));

    private async Task<JobView> RunAsync(string transport, string fields)
    {
        foreach (var host in _cluster.Hosts) host.Get<IConfiguration>()[PeerExchange.Setting] = transport;
        _cluster.Storage.TakeRequests();
        var spec = $$"""{ "kind": "simulation", "name": "run", {{fields}} }""";
        var job = await _cluster.WaitForJobAsync(await _cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", spec));
        Assert.Null(job.Error);
        return job;
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal TestCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await TestCluster.StartAsync(seed: 1, slots: 16, configure: services =>
        {
            services.AddSingleton<ProgramDefinition>(new CollectivesDefinition(usesAll: false));
            services.AddSingleton<IExchangeTransport>(new UnusableTransport());
        });

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }

    private sealed class UnusableTransport : IExchangeTransport
    {
        public string Name => "redis";

        public string ResidencyFault => "It is abroad.";

        public Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct) => throw new ExchangeException("It is down.");
    }
}
