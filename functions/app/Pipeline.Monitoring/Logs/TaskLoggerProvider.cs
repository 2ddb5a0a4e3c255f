using Microsoft.Extensions.Logging;

namespace Pipeline.Monitoring;

/// <summary>Copies what is logged during a task into its job's log.</summary>
internal sealed class TaskLoggerProvider : ILoggerProvider, ILogger
{
    private static readonly AsyncLocal<Action<LogLevel, string>?> s_write = new();

    /// <summary>Takes the lines of the calling asynchronous method.</summary>
    public static void Capture(Action<LogLevel, string> write) => s_write.Value = write;

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Information and < LogLevel.None && s_write.Value is not null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            s_write.Value!(logLevel, formatter(state, exception) + (exception is null ? "" : $": {exception.Message}"));
    }

    public void Dispose()
    {
    }
}
