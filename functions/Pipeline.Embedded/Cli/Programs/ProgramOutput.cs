using System.Text;
using Pipeline.Commands;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Writes the bytes of a job's programs to the command's own streams.</summary>
/// <param name="context">The command.</param>
/// <param name="groupsByTask">Whether a task's standard output waits on disk while that of another has not ended.</param>
internal sealed class ProgramOutput(CliContext context, bool groupsByTask) : IDisposable
{
    private readonly Sink _output = context.Settings.Output == OutputFormat.Table
        ? new Sink(context.Environment.OpenOutput?.Invoke(), context.Out.Writer)
        : new Sink(context.Environment.OpenError?.Invoke(), context.Error.Writer);

    private readonly Sink _error = new(context.Environment.OpenError?.Invoke(), context.Error.Writer);
    private readonly TaskFolder _spool = TaskFolder.Create();
    private readonly Dictionary<string, Attempt> _attempts = [];
    private readonly Queue<Attempt> _waiting = [];
    private readonly HashSet<string> _tasks = [];
    private Attempt? _current;

    /// <exception cref="IOException">Nobody reads the output any more, or its disk is full.</exception>
    public void Write(OutputFrame frame)
    {
        switch (frame.Kind)
        {
            case TaskLog.Stdout:
                WriteOutput(frame);
                break;
            case TaskLog.Stderr:
                _error.Write(frame.Data);
                break;
            case OutputFrame.Note:
                context.Note(Shown.Text($"{frame.Task}: {Encoding.UTF8.GetString(frame.Data)}"));
                break;
            case OutputFrame.End when _attempts.Remove(frame.Attempt, out var attempt):
                attempt.HasEnded = true;
                while (_current is { HasEnded: true })
                    Advance();
                break;
        }
    }

    /// <summary>Writes what still waits behind an attempt whose instance has died.</summary>
    public void Flush()
    {
        while (_current is not null)
            Advance();
    }

    public void Dispose() => _spool.Dispose();

    private void WriteOutput(OutputFrame frame)
    {
        if (context.Environment.IsOutputClosed())
            throw new IOException("Standard output was closed.");
        if (!_attempts.TryGetValue(frame.Attempt, out var attempt))
        {
            attempt = _attempts[frame.Attempt] = new Attempt(_spool.File($"{Guid.NewGuid():n}"));
            if (!_tasks.Add(frame.Task) && !context.Out.IsTerminal)
                context.Error.WriteLine($"Warning: {Shown.Text(frame.Task)} has started again, so the output has several attempts.");
            _current ??= attempt;
            if (groupsByTask && attempt != _current)
                _waiting.Enqueue(attempt);
        }
        if (groupsByTask && attempt != _current)
            File.AppendAllBytes(attempt.Spool, frame.Data);
        else
            _output.Write(frame.Data);
    }

    private void Advance()
    {
        if (!_waiting.TryDequeue(out _current))
            return;
        using var file = new FileStream(_current.Spool, FileMode.Open, FileAccess.Read, FileShare.None, 0, FileOptions.DeleteOnClose);
        var buffer = new byte[Math.Min(file.Length, 64 << 10)];
        while (file.Read(buffer) is > 0 and var count)
            _output.Write(buffer.AsSpan(0, count));
    }

    private sealed class Attempt(string spool)
    {
        public string Spool => spool;

        public bool HasEnded { get; set; }
    }

    // Without a stream for bytes, they are decoded.
    private sealed class Sink(Stream? stream, TextWriter writer)
    {
        private readonly Decoder _decoder = Encoding.UTF8.GetDecoder();

        public void Write(ReadOnlySpan<byte> data)
        {
            if (stream is not null)
            {
                stream.Write(data);
                return;
            }
            var text = new char[Encoding.UTF8.GetMaxCharCount(data.Length)];
            writer.Write(text, 0, _decoder.GetChars(data, text, flush: false));
        }
    }
}
