using System.Threading.Channels;

namespace Pipeline.Streams;

/// <summary>Runs commands one at a time, in the order in which they were posted, each in the execution context of its sender.</summary>
internal sealed class CommandLoop
{
    private readonly Channel<Command> _commands = Channel.CreateUnbounded<Command>(new() { SingleReader = true });
    private int _pending;

    /// <summary>Starts the loop. While it waits nothing else refers to it, so it is collected with its owner.</summary>
    public CommandLoop()
    {
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(RunAsync);
    }

    /// <summary>Whether a command is running or waiting.</summary>
    public bool IsBusy => Volatile.Read(ref _pending) > 0;

    /// <summary>Runs a command in its turn. Cancelling only withdraws one that has not started.</summary>
    public async Task PostAsync(Func<Task> work, CancellationToken cancellationToken)
    {
        var command = new Command(work, ExecutionContext.Capture());
        await using var withdrawal = cancellationToken.Register(() => command.Started.TrySetCanceled(cancellationToken));
        Interlocked.Increment(ref _pending);
        _commands.Writer.TryWrite(command);
        await command.Started.Task;
        await await command.Ended.Task;
    }

    private async Task RunAsync()
    {
        await foreach (var command in _commands.Reader.ReadAllAsync())
        {
            var work = command.Started.TrySetResult() ? command.Start() : Task.CompletedTask;
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _pending);
            command.Ended.SetResult(work);
        }
    }

    private sealed class Command(Func<Task> work, ExecutionContext? context)
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<Task> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // An async method restores the loop's own context when it returns.
        public async Task Start()
        {
            if (context is not null)
                ExecutionContext.Restore(context);
            await work();
        }
    }
}
