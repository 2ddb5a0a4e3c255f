namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>A module's checkpoint file, and the state of its sandbox at the moment when the file was written.</summary>
/// <param name="File">The file's content.</param>
/// <param name="Output">Standard output so far.</param>
/// <param name="Clock">The module's clock.</param>
/// <param name="Draws">Random numbers drawn so far.</param>
/// <param name="Worked">Time counted against the time limit so far.</param>
internal sealed record ModuleCheckpoint(ReadOnlyMemory<byte> File, ReadOnlyMemory<byte> Output, long Clock, long Draws, TimeSpan Worked)
{
    /// <summary>The max size of the file, which is held in memory.</summary>
    public const int MaxFileBytes = 64 << 20;

    private const int HeaderBytes = 4 * sizeof(long);

    public long Bytes => HeaderBytes + (long)File.Length + Output.Length;

    public byte[] Write()
    {
        long[] header = [File.Length, Clock, Draws, Worked.Ticks];
        return [.. header.SelectMany(BitConverter.GetBytes), .. File.Span, .. Output.Span];
    }

    /// <returns>Null if nothing was saved.</returns>
    /// <exception cref="InvalidDataException">The bytes are not a checkpoint.</exception>
    public static ModuleCheckpoint? Parse(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
            return null;
        if (bytes.Length < HeaderBytes || (ulong)Field(0) > (ulong)(bytes.Length - HeaderBytes))
            throw new InvalidDataException("The module's checkpoint is corrupt.");
        var end = HeaderBytes + (int)Field(0);
        return new ModuleCheckpoint(bytes[HeaderBytes..end], bytes[end..], Field(1), Field(2), TimeSpan.FromTicks(Field(3)));

        long Field(int index) => BitConverter.ToInt64(bytes.Span[(index * sizeof(long))..]);
    }
}
