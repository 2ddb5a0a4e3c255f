using System.Buffers;
using Node = Pipeline.Embedded.Volunteer.Sandbox.ModuleDisk.Node;

namespace Pipeline.Embedded.Volunteer.Sandbox;

// A checkpoint is taken when the module closes its checkpoint file after writing, or renames a file to that name. After a restart the
// module runs from its start. When it opens the file, its output, clock and random numbers jump to where they were: so whatever it did
// before counts once, and the result is that of an uninterrupted run.
internal sealed partial class WasiCalls
{
    private string? _checkpointName;
    private Func<TimeSpan> _worked = () => default;
    private Node? _restored;

    /// <summary>The latest checkpoint; null if there is none.</summary>
    public ModuleCheckpoint? Saved { get; set; }

    /// <summary>Watches a file, and restores it from <see cref="Saved"/>. Call it after <see cref="DefineFiles"/>.</summary>
    public void UseCheckpoint(string name, Func<TimeSpan> worked)
    {
        (_checkpointName, _worked) = (name, worked);
        if (Saved is null)
            return;
        _restored = _disk.Create(_disk.Root, name, isFolder: false);
        ModuleDisk.Open(_restored);
        _disk.Write(_restored, Saved.File.Span, 0);
        _disk.Close(_restored);
        _disk.Charge(Saved.Bytes);
    }

    private void SaveIfCheckpoint(Node node)
    {
        if (_checkpointName is null || node.IsFolder || _disk.Root.Children!.GetValueOrDefault(_checkpointName) != node)
            return;
        if (node.Length > ModuleCheckpoint.MaxFileBytes)
            throw new InvalidDataException($"The checkpoint file exceeded the limit of {ByteSize.Format(ModuleCheckpoint.MaxFileBytes)}.");
        var content = new byte[node.Length];
        ModuleDisk.Open(node);
        ModuleDisk.Read(node, content, 0);
        _disk.Close(node);
        // Output is only appended to, so this view of it stays as it is.
        var next = new ModuleCheckpoint(content, _output.WrittenMemory, _clock, _draws, _worked());
        _disk.Charge(next.Bytes - (Saved?.Bytes ?? 0));
        (Saved, _restored) = (next, null);
    }

    private void ResumeIfCheckpoint(Node node)
    {
        if (node != _restored || Saved is not { } saved)
            return;
        (_restored, _clock, _output) = (null, saved.Clock, new ArrayBufferWriter<byte>());
        _output.Write(saved.Output.Span);
        _random.Skip(saved.Draws - _draws);
        _draws = saved.Draws;
    }
}
