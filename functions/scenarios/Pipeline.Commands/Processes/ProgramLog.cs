using System.Buffers;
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

    /// <summary>Whether standard output is still the launcher's own, which is not relayed.</summary>
    public Func<bool>? IsLaunching { get; init; }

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
    public async Task CopyAsync(Stream pipe, string stream, ProgramStreams? relay, CancellationToken ct)
    {
        var decoder = Encoding.UTF8.GetDecoder();
        var line = new StringBuilder();
        var previous = '\n';
        var isBinary = false;
        using var bytes = MemoryPool<byte>.Shared.Rent(64 << 10);
        while (await pipe.ReadAsync(bytes.Memory, ct) is > 0 and var length)
        {
            var data = bytes.Memory[..length].ToArray();
            if (relay is { RelaysOutput: true } && (stream == TaskLog.Stderr || IsLaunching?.Invoke() != true))
            {
                await relay.WriteAsync(stream, data);
                isBinary |= data.Contains((byte)0);
            }
            if (stream == TaskLog.Stdout && (isBinary || _lines > MaxLines))
                continue;
            var buffer = new char[Encoding.UTF8.GetMaxCharCount(length)];
            var count = decoder.GetChars(data, buffer, flush: false);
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
            if (_lines <= MaxLines)
                return log.WriteAsync(task, stream, text);
            return _lines == MaxLines + 1 ? NoteAsync($"Output after {MaxLines:N0} lines is not in the job's log.") : Task.CompletedTask;
        }
    }
}
