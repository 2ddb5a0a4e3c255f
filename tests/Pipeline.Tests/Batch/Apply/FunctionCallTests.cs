using System.ComponentModel.DataAnnotations.Schema;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Batch;

namespace Pipeline.Tests.Batch.Apply;

/// <summary>How a batch function is registered and called, and how it fails.</summary>
public sealed class FunctionCallTests
{
    private const string Trips = "select 'z' || i % 30 as zone, i::int as miles, 1.5 as fare from range(60) r(i)";

    [Fact]
    public async Task Apply_AnAsyncFunction_GetsAScopeForEachTask()
    {
        var scopes = new List<MemoryStream>();
        using var app = new FunctionBed(CountAsync, services => services.AddScoped(_ => new MemoryStream()));

        Assert.Null(await app.TryAsync(Trips, FunctionBed.By("zone")));

        // Two tasks have run twice.
        Assert.Equal(60, scopes.Count);
        Assert.Equal([false, false, false, false], scopes.Distinct().Select(service => service.CanRead));
        await app.AssertResultAsync($"select zone, max(miles) as miles, 2::decimal(38,18) as fare from ({Trips}) group by zone");

        async IAsyncEnumerable<Trip> CountAsync(IEnumerable<Trip> rows, MemoryStream service, [EnumeratorCancellation] CancellationToken ct)
        {
            await Task.Run(() => scopes.Add(service), ct);
            yield return new Trip(rows.Max(row => row.Miles), rows.Count());
        }
    }

    [Fact]
    public async Task Apply_AFunctionThatThrows_NamesTheGroupAndTheFrame()
    {
        using var app = new FunctionBed(InvertAsync);

        var error = await app.TryAsync(Trips, FunctionBed.By("zone"));

        Assert.Matches(@"^The function f failed for the group zone = 'z0'\. System.DivideByZero(?s:.*)InvertAsync", error?.Message);
        Assert.DoesNotContain("FunctionCalls`", error!.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(app.Bed.Folder["datasets", "result"]));

        static async ValueTask<Trip[]> InvertAsync(IReadOnlyList<Trip> rows)
        {
            await Task.Yield();
            return [new Trip(1 / rows.Min(row => row.Miles), 0)];
        }
    }

    [Fact]
    public async Task Apply_AFunctionWithATransientError_LeavesItsTaskToBeRetried()
    {
        using var app = new FunctionBed(Trip[] (IReadOnlyList<Trip> _) => throw new HttpRequestException("Connection refused"));

        await Assert.ThrowsAsync<BatchFunctionException>(() => app.TryAsync(Trips, FunctionBed.By()));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Apply_AFunctionThatWaitsForEver_TimesOut()
    {
        using var app = new FunctionBed(async (IReadOnlyList<Trip> rows, CancellationToken ct) =>
        {
            await Task.Delay(Timeout.Infinite, ct);
            return rows;
        });

        Assert.Equal(ErrorCodes.Timeout, (await app.TryAsync(Trips, FunctionBed.By(), new { taskTimeoutSeconds = 1 }))?.Code);
    }

    [Theory]
    [InlineData("select 1 as zones, 1 as miles, 1 as fare", "no column 'zone' to group")]
    [InlineData("select 1 as zone, 1 as mile, 1 as fare", "no column 'miles' for Trip.Miles")]
    [InlineData("select 1 as zone, 1.5 as miles, 1 as fare", "'miles' is DECIMAL(2,1), but Trip.Miles takes INTEGER")]
    [InlineData("select 1 as zone, null::int as miles, 1 as fare", "the group zone = 1. A row has NULL for Trip.Miles")]
    [InlineData("select 1 as zone, 5000000000 as miles, 1 as fare", "out of range")]
    [InlineData("select 1 as zone, 1 as miles, 0.123456789012345678901234567891 as fare", "more digits than a decimal")]
    [InlineData($"{Trips} order by miles", "set 'sortBy'")]
    [InlineData($"{Trips} order by miles limit 9", "put it in a subquery")]
    [InlineData($"create table t as {Trips}", "It needs a SELECT")]
    [LongData("select 1 as zone, 1 as miles, 1 as fare from range(2000000)", "the group zone = 1 exceed the task's 64")]
    public async Task Apply_ToRowsThatDoNotFit_SaysWhy(string query, string expected)
    {
        using var app = new FunctionBed((IReadOnlyList<Trip> rows) => rows);

        var error = await app.TryAsync(query, FunctionBed.By("zone"), new { memoryPerTask = "64MB" });

        Assert.Contains(expected, error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void AddBatchFunction_OfAnotherShape_SaysWhy()
    {
        var services = new ServiceCollection().AddBatchFunction("taken", (List<Trip> rows) => rows);

        AssertRejected((List<Trip> rows) => rows, "already has", "Taken");
        AssertRejected((Trip row) => new[] { row }, "first parameter");
        AssertRejected((List<Trip> rows) => rows[0], "return a sequence");
        AssertRejected((List<Trip> rows) => rows.Select(row => (row.Miles, row.Fare)), "must be a record");
        AssertRejected((List<Trip> _) => new[] { new { Day = DayOfWeek.Monday } }, "Day has type DayOfWeek");
        AssertRejected((List<Trip> _) => new[] { new Chain(1, null) }, "contains itself");
        AssertRejected((List<Tagged> rows) => rows, "Tagged.Tags cannot be set");

        void AssertRejected(Delegate function, string expected, string name = "f") => Assert.Contains(
            expected, Assert.Throws<ArgumentException>(() => services.AddBatchFunction(name, function)).Message, StringComparison.Ordinal);
    }

    internal sealed record Trip(int Miles, decimal Fare);

    internal sealed record Chain(int Link, Chain? Next);

    internal sealed record Tagged(int Id)
    {
        public int Next => Id + 1;

        [NotMapped]
        public object Gate { get; } = new();

        public List<string> Tags { get; } = [];
    }
}
