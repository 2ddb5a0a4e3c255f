using System.Collections.Concurrent;
using Pipeline.Grid.Limits;
using Pipeline.Tests.Grid.Journaling;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>What a hundred tabs cost on Azure while there is no job, by the prices of the guide. IdleTabTests counts the calls.</summary>
[Trait("Tier", "Full")]
public sealed class IdleHostCostTests(ITestOutputHelper output)
{
    private const int Tabs = 100;
    private const int Rounds = 2;
    private const double PerCall = (2 * 0.000026) + 0.4e-6;
    private const double PerWrite = 5e-6;
    private const double PerRead = 0.4e-6;

    private readonly MemoryStore _objects = new();

    [Fact]
    public async Task HundredTabs_WithoutAJob_CostAtMostFifteenDollarsAMonth()
    {
        await using var instance = new GridInstance(_objects);
        // A tab adds a quarter to each pause, on average.
        var pause = 1.25 * new GridLimits(GridLimitSettings.Default with { BehindAzure = true }, instance.Clock).AskAgainAfter(false);
        await RoundAsync(instance, pause, instance.RegisterAsync);
        var methods = new ConcurrentQueue<string>();
        instance.Store.Before = call =>
        {
            methods.Enqueue(call.Method);
            return Task.CompletedTask;
        };

        for (var round = 0; round < Rounds; round++)
        {
            await RoundAsync(instance, pause, async host =>
            {
                Assert.Null(await instance.RequestAsync(host));
                Assert.False(await instance.Scheduler.HasJobsAsync(GridRuns.Host(host), default));
            });
        }

        // Each call also reads its host's token.
        var storage = methods.Sum(method => method is "PUT" or "LIST" ? PerWrite : PerRead) + (Tabs * Rounds * PerRead);
        var perMonth = ((Tabs * Rounds * PerCall) + storage) * (TimeSpan.FromHours(730) / (Rounds * pause));
        output.WriteLine($"${perMonth:0.00} a month; {string.Join(", ", methods.CountBy(method => method))}");
        Assert.InRange(perMonth, 10, 15);
    }

    private async Task RoundAsync(GridInstance instance, TimeSpan pause, Func<int, Task> call)
    {
        for (var host = 0; host < Tabs; host++)
        {
            await call(host);
            await Poll.ValueAsync(
                () => _objects.Paths("grid").Any(path => path.Contains("/journals/", StringComparison.Ordinal)), any => !any);
            instance.Clock.Advance(pause / Tabs);
        }
    }
}
