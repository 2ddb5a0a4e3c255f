using System.Buffers;
using System.Buffers.Binary;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Holds the events of a file on disk until the last one has been checked.</summary>
/// <param name="path">A temporary file.</param>
internal sealed class EventSpool(string path) : IDisposable
{
    // Small enough for the garbage collector's youngest generation. Events point into their block, which is never reused.
    private const int BlockBytes = 64 << 10;

    private readonly FileStream _file = new(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
    private readonly ArrayBufferWriter<byte> _block = new(2 * BlockBytes);
    private readonly List<int> _blockSizes = [];

    /// <summary>The number of events.</summary>
    public long Count { get; private set; }

    /// <summary>Adds an event.</summary>
    public void Add(ReadOnlySpan<byte> body)
    {
        var target = _block.GetSpan(sizeof(int) + body.Length);
        BinaryPrimitives.WriteInt32LittleEndian(target, body.Length);
        body.CopyTo(target[sizeof(int)..]);
        _block.Advance(sizeof(int) + body.Length);
        Count++;
        if (_block.WrittenCount >= BlockBytes) Flush();
    }

    /// <summary>Forgets all events.</summary>
    public void Clear()
    {
        (_file.Position, Count) = (0, 0);
        _block.ResetWrittenCount();
        _blockSizes.Clear();
    }

    /// <summary>The events, in their order.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Read()
    {
        Flush();
        _file.Position = 0;
        foreach (var size in _blockSizes)
        {
            var block = GC.AllocateUninitializedArray<byte>(size);
            _file.ReadExactly(block);
            for (var at = 0; at < size;)
            {
                var body = block.AsMemory(at + sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(block.AsSpan(at)));
                at += sizeof(int) + body.Length;
                yield return body;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private void Flush()
    {
        if (_block.WrittenCount == 0) return;
        _file.Write(_block.WrittenSpan);
        _blockSizes.Add(_block.WrittenCount);
        _block.ResetWrittenCount();
    }
}
