using Pipeline.Client;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Exchange;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Simulation;

/// <summary>Simulations on members of the real executable.</summary>
[Trait("Tier", "Long")]
public sealed class SimulationMemberTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<MemberProcess> _members = [];
    private AzuriteAccount _account = null!;

    [Fact]
    public async Task Run_WhileRedisRestarts_RollsBack_AndHasTheSameResult()
    {
        Requires.That(RedisServer.Program is not null, RedisServer.Missing);
        await using var redis = new RedisServer();
        await redis.StartAsync(default);
        using var client = await StartAsync(2, new() { ["PipelineRedisConnection"] = redis.ConnectionString }, slots: 2);
        var id = (await client.SubmitAsync(Spec(2))).Id;

        await Poll.ValueAsync(() => redis.Requests, requests => requests > 300);
        await redis.StartAsync(default);

        Assert.InRange((await CompleteAsync(client, id)).Statistics["attempts"], 2, 3);
        Assert.All(_members, member => Assert.InRange(member.Started(id), 3, int.MaxValue));
        await CompleteAsync(client, (await client.SubmitAsync(Spec(1))).Id);
        const string Unpaired = "select height from flows group by step, latitude, longitude, height, u, v having count(*) <> 2";
        Assert.Empty(await client.QueryAsync<Dictionary<string, double>>(Unpaired).ToListAsync());

        static string Spec(int hosts) => $$"""
            { "kind": "simulation", "name": "flow", "program": "shallow-water", "hosts": {{hosts}}, "steps": 1500,
              "outputs": { "every": 1500, "dataset": "flows", "mode": "append" } }
            """;
    }

    [Fact]
    public async Task Grid_OfFourTimesAMembersMemory_SurvivesAKill()
    {
        // The program keeps two generations of its cells: 1 GB in all.
        const int Cells = 8192, Hosts = 9, Limit = 256 << 20;
        using var client = await StartAsync(Hosts, new() { ["DOTNET_GCHeapHardLimit"] = $"{Limit:X}" }, slots: 1);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => client.SubmitAsync(Spec("4")));
        Assert.Contains($"set 'hosts' and 'ranks' to {Hosts}", refusal.Message, StringComparison.Ordinal);
        var id = (await client.SubmitAsync(Spec("\"auto\""))).Id;

        // Its second task starts from a checkpoint.
        while (_members[^1].Output.Split($"'RunSupersteps' of '{id}' started").Length < 3)
            await _members[^1].Process.HearAsync("'RunSupersteps'", default);
        await _members[^1].Process.KillAsync();
        await _members[^1].StartAsync(default);

        var output = await CompleteAsync(client, id);
        Assert.Equal(Hosts, output.Statistics["hosts"]);
        Assert.Contains(output.Artifacts!, path => path.EndsWith("animation.png", StringComparison.Ordinal));
        Assert.All(_members, member => Assert.DoesNotContain("OutOfMemory", member.Output, StringComparison.Ordinal));
        // One step changes the wave by 7e-8, so a tile of another step would show in the error against the exact solution.
        Assert.InRange((await client.GetResultAsync(id)).Rows[^1][4].GetDouble(), 0, 1e-12);

        static string Spec(string hosts) => $$"""
            { "kind": "simulation", "name": "large", "program": "heat", "parameters": { "cells": {{Cells}} }, "ranks": {{Hosts}},
              "hosts": {{hosts}}, "steps": 4, "checkpoints": { "steps": 2 }, "outputs": { "every": 4, "images": true } }
            """;
    }

    public async ValueTask InitializeAsync() => _account = await AzuriteAccount.StartAsync(NodeTools.Folder, default);

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members) await member.DisposeAsync();
        await _account.DisposeAsync();
        _folder.Dispose();
    }

    private static async Task<JobOutput> CompleteAsync(PipelineClient client, string id)
    {
        var job = await client.WaitAsync(id);
        Assert.Null(job.Error);
        return job.Output!;
    }

    private async Task<PipelineClient> StartAsync(int members, Dictionary<string, string> settings, int slots)
    {
        settings["AzureWebJobsStorage"] = _account.ConnectionString;
        for (var i = 0; i < members; i++)
        {
            _members.Add(new MemberProcess(_folder[$"member{i}"], settings, "--role", "tasks", "--slots", $"{slots}"));
            await _members[i].StartAsync(default);
        }

        return new PipelineClient(_members[0].Http);
    }
}
