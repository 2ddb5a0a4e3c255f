using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>A bug of the planner costs a user only parallelism, and fails a test.</summary>
public sealed class PlannerFailureTests
{
    private static readonly TableSchema[] s_tables = [new("flights", [new("delay", "INTEGER")])];

    [Fact]
    public async Task Plan_BugForAUser_RunsAsOneTaskAndLogsTheStack()
    {
        using var log = new ErrorLog();
        using var services = new ServiceCollection().AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
        var planner = new QueryPlanner { IsStrict = false, Logger = QueryPlanner.Create(services).Logger };

        var plan = await PlanWithBugAsync(planner.ForGenerated);

        Assert.Null(plan.Split);
        Assert.Equal("the planner failed on it (KeyNotFoundException)", plan.Reason);
        Assert.Contains(nameof(Bug), Assert.Single(log.Errors).StackTrace);
    }

    [Fact]
    public async Task Plan_BugInATest_Throws()
    {
        var error = await Assert.ThrowsAsync<UnreachableException>(() => PlanWithBugAsync(new QueryPlanner()));

        Assert.IsType<KeyNotFoundException>(error.InnerException);
    }

    private static Task<QueryPlan> PlanWithBugAsync(QueryPlanner planner) =>
        planner.PlanAsync("select sum(delay) from flights", s_tables, "flights", default, Bug);

    private static Task<TableSizes> Bug(IReadOnlyList<TableRead> reads) => throw new KeyNotFoundException();

    private sealed class ErrorLog : ILoggerProvider, ILogger
    {
        public List<Exception> Errors { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            Errors.Add(error!);

        public void Dispose()
        {
        }
    }
}
