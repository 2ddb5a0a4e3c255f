using System.Text;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Copies the output of one attempt to the job's log, line by line, and retains its last lines for an error.</summary>
/// <param name="log">The job's log.</param>
/// <param name="task">The task, as the log calls it.</param>
internal sealed class ProgramLog(TaskLog log, string task)
{
    public const int MaxLines = 100_000;

    private const int MaxLineLength = 4_000;

    private readonly ErrorExcerpt _tail = new();
    private int _lines;

    /// <summary>Takes lines of standard output that are not for the log, and says whether it did.</summary>
    public Func<string, bool>? Intercept { get; init; }

    /// <summary>The end of standard error.</summary>
    public string Tail
    {
        get
        {
            lock (_tail)
                return _tail.Text;
        }
    }

    /// <summary>Logs an event of the task itself.</summary>
    public Task NoteAsync(string text) => log.WriteAsync(task, null, text);

    /// <summary>Reads a stream to its end. A carriage return ends a line too, as progress bars write no other.</summary>
    public async Task CopyAsync(StreamReader reader, string stream, CancellationToken ct)
    {
        var (buffer, line, previous) = (new char[1_024], new StringBuilder(), '\n');
        while (await reader.ReadAsync(buffer, ct) is > 0 and var count)
        {
            for (var i = 0; i < count; previous = buffer[i++])
            {
                var isEnd = buffer[i] is '\n' or '\r';
                var isFull = line.Length >= MaxLineLength - 1 && !char.IsLowSurrogate(buffer[i]);
                if (isEnd ? line.Length > 0 || (buffer[i] == '\n' && previous != '\r') : isFull)
                    await WriteAsync(line, stream);
                if (!isEnd)
                    line.Append(buffer[i]);
            }
        }
        if (line.Length > 0)
            await WriteAsync(line, stream);
    }

    private Task WriteAsync(StringBuilder line, string stream)
    {
        var text = line.ToString();
        line.Clear();
        if (stream == TaskLog.Stdout && Intercept?.Invoke(text) == true)
            return Task.CompletedTask;
        lock (_tail)
        {
            if (stream == TaskLog.Stderr && text.Length > 0)
                _tail.Add(text);
            _lines = Math.Min(_lines + 1, MaxLines + 2);
            return _lines <= MaxLines ? log.WriteAsync(task, stream, text)
                : _lines == MaxLines + 1 ? NoteAsync($"Output after {MaxLines:N0} lines is not logged. Set 'stdout' to keep all of it.")
                : Task.CompletedTask;
        }
    }
}
