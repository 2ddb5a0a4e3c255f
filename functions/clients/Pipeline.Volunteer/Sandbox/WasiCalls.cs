using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Wasmtime;
using Caller = Wasmtime.Caller;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>
/// All that a module can call: WASI preview 1 without network and links. It reads the work unit and writes the result. Its clock begins in the year
/// 2000 and goes on by a microsecond with every look, and by what it sleeps; its random numbers come from the unit's name. So every host computes the same.
/// </summary>
/// <param name="arguments">The module's name and arguments.</param>
/// <param name="input">Standard input.</param>
/// <param name="seed">Where random numbers come from.</param>
/// <param name="maxOutput">Bytes that standard output may have.</param>
internal sealed partial class WasiCalls(IReadOnlyList<string> arguments, ReadOnlyMemory<byte> input, string seed, long maxOutput)
{
    // "Unknown": WASI has no file type for pipes, and the C library takes a character device for a terminal.
    private const byte PipeType = 0;
    private const byte TerminalType = 2;
    private const string Preview1 = "wasi_snapshot_preview1";
    private const string Progress = "progress ";
    private const int MostWords = 300;

    // Input that programs read at one go says nothing of their progress.
    private const int LongInput = 1 << 16;

    private readonly byte[][] _arguments = [.. arguments.Select(argument => Encoding.UTF8.GetBytes(argument + "\0"))];
    private readonly StringBuilder _words = new();
    private readonly StringBuilder _line = new();
    private ArrayBufferWriter<byte> _output = new();
    private long _clock = new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() * 1_000_000;
    private Grid.SplitMix _random = new(BinaryPrimitives.ReadInt64LittleEndian(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(seed))), 0);
    private long _draws;
    private int _read;
    private double _told;

    /// <summary>The end of standard error.</summary>
    public OutputTail ErrorOutput { get; } = new();

    /// <summary>What was written to standard output.</summary>
    public ReadOnlySpan<byte> Output => _output.WrittenSpan;

    /// <summary>What it ended with by its own choice; null where it did not.</summary>
    public int? ExitCode { get; private set; }

    /// <summary>Why it was stopped by a call; null where it was not.</summary>
    public string? Fault { get; private set; }

    /// <summary>How far it is: as it says by a line <c>progress 0.5</c> on standard error, or by how much it has read.</summary>
    public double FractionDone => Volatile.Read(ref _told) is > 0 and var told ? told : input.Length > LongInput ? (double)Volatile.Read(ref _read) / input.Length : 0;

    /// <summary>The end of what it wrote to standard error, as a sentence to add.</summary>
    public string LastWords => $"{_words}{_line}".Trim() is { Length: > 0 } words
        ? $" Last output: {new string([.. words.Select(c => char.IsControl(c) ? ' ' : c)])}" : "";

    /// <summary>Sets the clock ahead, so that a seed from it differs between units.</summary>
    public void Advance(long nanoseconds) => _clock += nanoseconds;

    /// <summary>Gives a module what it asks for.</summary>
    public void Define(Linker linker, Module module)
    {
        // First, as a module may import a function twice.
        linker.AllowShadowing = true;
        Refuse(linker, module);
        linker.DefineFunction(Preview1, "args_sizes_get", (Caller caller, int count, int size) => Answer(caller, memory =>
        {
            memory.WriteInt32(At(count), _arguments.Length);
            memory.WriteInt32(At(size), _arguments.Sum(argument => argument.Length));
        }));
        linker.DefineFunction(Preview1, "args_get", (Caller caller, int pointers, int texts) => Answer(caller, memory =>
        {
            foreach (var argument in _arguments)
            {
                memory.WriteInt32(At(pointers), texts);
                argument.CopyTo(memory.GetSpan(At(texts), argument.Length));
                (pointers, texts) = (pointers + sizeof(int), texts + argument.Length);
            }
        }));
        linker.DefineFunction(Preview1, "environ_sizes_get", (Caller caller, int count, int size) => Answer(caller, memory =>
        {
            memory.WriteInt32(At(count), 0);
            memory.WriteInt32(At(size), 0);
        }));
        linker.DefineFunction(Preview1, "environ_get", (Caller _, int _, int _) => (int)Errno.Success);
        linker.DefineFunction(Preview1, "clock_res_get", (Caller caller, int _, int result) => Answer(caller, memory => memory.WriteInt64(At(result), 1_000)));
        linker.DefineFunction(Preview1, "clock_time_get", (Caller caller, int _, long _, int result) => Answer(caller, memory => memory.WriteInt64(At(result), _clock += 1_000)));
        linker.DefineFunction(Preview1, "random_get", (Caller caller, int to, int length) => Answer(caller, memory => Fill(memory.GetSpan(At(to), length))));
        linker.DefineFunction(Preview1, "sched_yield", (Caller _) => (int)Errno.Success);
        linker.DefineFunction(Preview1, "poll_oneoff", (Caller caller, int from, int to, int count, int result) => Answer(caller, memory => Poll(memory, At(from), At(to), count, At(result))));
        linker.DefineFunction(Preview1, "proc_exit", (Caller _, int code) =>
        {
            ExitCode = code;
            throw new OperationCanceledException("The module has exited.");
        });
        linker.DefineFunction(Preview1, "fd_read", (Caller caller, int file, int parts, int count, int result) =>
            file == 0 ? Answer(caller, memory => memory.WriteInt32(At(result), Each(memory, parts, count, Read))) : (int)Errno.BadFile);
        linker.DefineFunction(Preview1, "fd_write", (Caller caller, int file, int parts, int count, int result) =>
            file is 1 or 2 ? Answer(caller, memory => memory.WriteInt32(At(result), Each(memory, parts, count, file == 1 ? Write : Say))) : (int)Errno.BadFile);
        linker.DefineFunction(Preview1, "fd_close", (Caller _, int file) => (int)(file is >= 0 and <= 2 ? Errno.Success : Errno.BadFile));
        linker.DefineFunction(Preview1, "fd_seek", (Caller _, int file, long _, int _, int _) => (int)(file is >= 0 and <= 2 ? Errno.IllegalSeek : Errno.BadFile));
        linker.DefineFunction(Preview1, "fd_fdstat_get", (Caller caller, int file, int result) => file is >= 0 and <= 2 ? Answer(caller, memory => Describe(memory, file, At(result))) : (int)Errno.BadFile);
        linker.DefineFunction(Preview1, "fd_filestat_get", (Caller caller, int file, int result) =>
            file is >= 0 and <= 2 ? Answer(caller, memory => StatStream(memory, result)) : (int)Errno.BadFile);
        // The end of the list of folders, which programs look for as they start.
        linker.DefineFunction(Preview1, "fd_prestat_get", (Caller _, int _, int _) => (int)Errno.BadFile);
    }

    // Whatever is not defined later fails, such as sockets and links.
    private static void Refuse(Linker linker, Module module)
    {
        foreach (var import in module.Imports.OfType<FunctionImport>().Where(import => import.ModuleName == Preview1))
        {
            linker.DefineFunction(Preview1, import.Name, (_, _, results) =>
            {
                if (results.Length > 0)
                    results[0] = (int)Errno.NotSupported;
            }, import.Parameters, import.Results);
        }
    }

    // Addresses have 32 bits without a sign. One that is outside of the module's memory ends it.
    private static long At(int address) => (uint)address;

    private static int Answer(Caller caller, Action<Memory> action)
    {
        action(MemoryOf(caller));
        return (int)Errno.Success;
    }

    private static Memory MemoryOf(Caller caller) =>
        caller.GetMemory("memory") ?? throw new InvalidDataException("The module exports no memory.");

    // Calls pass a list of parts of the memory, each as its address and length.
    private static int Each(Memory memory, int parts, int count, Func<Memory, long, int, int> use)
    {
        var total = 0;
        for (var i = 0; i < count; i++)
        {
            var part = At(parts) + 8L * i;
            var length = memory.ReadInt32(part + sizeof(int));
            var used = use(memory, At(memory.ReadInt32(part)), length);
            total += used;
            if (used < length)
                break;
        }
        return total;
    }

    private int Read(Memory memory, long to, int length)
    {
        var part = input.Span[_read..Math.Min(input.Length, (int)Math.Min(int.MaxValue, (long)_read + Math.Max(0, length)))];
        part.CopyTo(memory.GetSpan(to, part.Length));
        Volatile.Write(ref _read, _read + part.Length);
        return part.Length;
    }

    private int Write(Memory memory, long from, int length)
    {
        if (_output.WrittenCount + (long)length > maxOutput)
        {
            Fault = $"The module exceeded its maxResultSize of {ByteSize.Format(maxOutput)}.";
            throw new InvalidDataException(Fault);
        }
        _output.Write(memory.GetSpan(from, length));
        return length;
    }

    private int Say(Memory memory, long from, int length)
    {
        var span = memory.GetSpan(from, length);
        ErrorOutput.Append(span);
        foreach (var character in Encoding.UTF8.GetString(span[Math.Max(0, span.Length - MostWords)..]))
        {
            _line.Append(character);
            if (character == '\n')
                EndLine();
        }
        Shorten(_line);
        return length;
    }

    // A program may write a line in pieces.
    private void EndLine()
    {
        var line = _line.ToString();
        _line.Clear();
        if (line.StartsWith(Progress, StringComparison.Ordinal) && double.TryParse(line.AsSpan(Progress.Length), NumberStyles.Float, CultureInfo.InvariantCulture, out var told))
            Volatile.Write(ref _told, Math.Clamp(told, 0, 1));
        else
            Shorten(_words.Append(line));
    }

    private static void Shorten(StringBuilder words) => words.Remove(0, Math.Max(0, words.Length - MostWords));

    private void Fill(Span<byte> bytes)
    {
        Span<byte> next = stackalloc byte[sizeof(ulong)];
        while (!bytes.IsEmpty)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(next, _random.Next());
            _draws++;
            var length = Math.Min(next.Length, bytes.Length);
            next[..length].CopyTo(bytes);
            bytes = bytes[length..];
        }
    }

    // Of each subscription an event: sleeping takes no time, and standard input and output are always ready.
    private void Poll(Memory memory, long from, long to, int count, long result)
    {
        for (var i = 0; i < count; i++)
        {
            var (subscription, happened) = (from + 48L * i, to + 32L * i);
            var kind = memory.ReadByte(subscription + 8);
            if (kind == 0)
            {
                var (time, isAbsolute) = (memory.ReadInt64(subscription + 24), (memory.ReadInt16(subscription + 40) & 1) != 0);
                _clock = isAbsolute ? Math.Max(_clock, time) : _clock + Math.Max(0, time);
            }
            var answer = memory.GetSpan(happened, 32);
            answer.Clear();
            memory.GetSpan(subscription, 8).CopyTo(answer);
            answer[10] = kind;
        }
        memory.WriteInt32(result, count);
    }

    private static void StatStream(Memory memory, int result) => Put(memory, result, 0, 0, PipeType, 1, 0, 0, 0, 0);

    // A stream, with the right to read or to write.
    private void Describe(Memory memory, int file, long result)
    {
        var stat = memory.GetSpan(result, 24);
        stat.Clear();
        // The C library writes each line to a terminal at once. Lines in its buffer would be lost or repeated around a checkpoint.
        stat[0] = file == 1 && _checkpointName is not null ? TerminalType : PipeType;
        BinaryPrimitives.WriteInt64LittleEndian(stat[8..], file == 0 ? 1 << 1 : 1 << 6);
    }
}
