using System.Text.Json;

namespace Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>What a client asks of its sandbox process.</summary>
internal enum SandboxRequest : byte
{
    /// <summary>Followed by a <see cref="ModuleTask"/>, the unit's input and a checkpoint. There is no response.</summary>
    Start = 1,

    /// <summary>Followed by the time worked and the time to wait for the module's end. The response says whether it has ended.</summary>
    Poll,

    /// <summary>The response is the latest checkpoint.</summary>
    Checkpoint,
}

/// <summary>What a sandbox process reports.</summary>
internal enum SandboxResponse : byte
{
    /// <summary>The process has started.</summary>
    Ready = 1,

    /// <summary>Followed by the fraction that is done.</summary>
    Running,

    /// <summary>Followed by the module's report and its result.</summary>
    Ended,
}

/// <summary>One end of the pipes between a client and its sandbox process. Both ends are the same build.</summary>
/// <remarks>Every member throws <see cref="IOException"/> if the other process has ended.</remarks>
internal sealed class SandboxChannel(Stream input, Stream output)
{
    public BinaryReader Reader { get; } = new(new BufferedStream(input));

    public BinaryWriter Writer { get; } = new(new BufferedStream(output));

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        Writer.Write(bytes.Length);
        Writer.Write(bytes);
    }

    public byte[] ReadBytes()
    {
        var bytes = new byte[Reader.ReadInt32()];
        Reader.BaseStream.ReadExactly(bytes);
        return bytes;
    }

    public void WriteJson<T>(T value) => WriteBytes(JsonSerializer.SerializeToUtf8Bytes(value));

    public T ReadJson<T>() => JsonSerializer.Deserialize<T>(ReadBytes())!;
}
