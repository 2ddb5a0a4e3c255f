using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>Planning that fails for lack of time or memory is blamed on the query only if the query used them.</summary>
public sealed class BusyMachineTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(1, typeof(SqlBusyException))]
    [InlineData(19, typeof(SqlTimeoutException))]
    public async Task Run_TimesOut_IsBusyUnlessItHadTheCpu(int cpuSeconds, Type expected)
    {
        var (time, started) = (new FakeTimeProvider(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var session = DuckDbSession.Open(new DuckDbSessionOptions
        {
            StatementTimeout = TimeSpan.FromSeconds(20),
            CpuTime = () => TimeSpan.FromSeconds(started.TrySetResult() ? 0 : cpuSeconds),
        }, time);
        var running = session.RunAsync("select sum(hash(range)) from range(100000000000000)", reader => reader.Read(), default);
        await started.Task;

        time.Advance(TimeSpan.FromSeconds(20));

        Assert.IsType(expected, await Record.ExceptionAsync(() => running));
    }

    // The script says for each statement whether the system refuses memory (x): the query, then SELECT 1, and so on.
    [Theory]
    [InlineData("xx", typeof(SqlBusyException))]
    [InlineData("x.xx", typeof(SqlBusyException))]
    [InlineData("x.x.", typeof(SqlMemoryException))]
    [InlineData("x..", null)]
    public async Task Describe_MemoryRefused_IsBusyIfATrivialQueryFailsToo(string script, Type? expected)
    {
        var calls = 0;

        var error = await Record.ExceptionAsync(() => QueryBinder.DescribeAsync(
            _ => script[calls++] == 'x'
                ? throw new SqlMemoryException(1, isTransient: true, "refused", new IOException()) : Task.FromResult(0), "q"));

        Assert.Equal((expected, script.Length), (error?.GetType(), calls));
    }

    [Fact]
    public async Task Problem_Busy_Is503WithRetryAfter()
    {
        await using var services = new ServiceCollection().AddLogging().AddMvcCore().Services.BuildServiceProvider();
        var http = new DefaultHttpContext { RequestServices = services };

        await Responses.ProblemOf(new SqlBusyException(new TimeoutException()))!.ExecuteResultAsync(
            new ActionContext { HttpContext = http });

        Assert.Equal((503, "10"), (http.Response.StatusCode, http.Response.Headers.RetryAfter.ToString()));
    }
}
