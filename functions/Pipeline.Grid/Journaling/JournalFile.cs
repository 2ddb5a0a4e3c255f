using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Pipeline.Grid.Log;

namespace Pipeline.Grid.Journaling;

/// <summary>The first line of a journal's file.</summary>
/// <param name="First">The position of the first entry. The log has those before it.</param>
/// <param name="IsSealed">Whether another instance has ended the journal, so that these entries are its last.</param>
internal sealed record JournalHeader(long First, bool IsSealed = false);

/// <summary>A journal as it is stored: JSON Lines, so that neither its writer nor a reader converts all entries each time.</summary>
internal sealed record JournalFile(JournalHeader Header, IReadOnlyList<ReadOnlyMemory<byte>> Lines)
{
    public static readonly JournalFile Empty = new(new JournalHeader(0), []);

    /// <summary>The position after its last entry.</summary>
    public long End => Header.First + Lines.Count;

    public static ReadOnlyMemory<byte> LineOf(JournalEntry entry) =>
        JsonSerializer.SerializeToUtf8Bytes(entry, LogJson.Default.JournalEntry);

    /// <exception cref="InvalidDataException">It is corrupt.</exception>
    public static JournalFile Parse(ReadOnlyMemory<byte> bytes)
    {
        var lines = new List<ReadOnlyMemory<byte>>();
        foreach (var range in bytes.Span.Split((byte)'\n')) lines.Add(bytes[range]);
        return new JournalFile(Read(lines[0], LogJson.Default.JournalHeader), lines[1..]);
    }

    public JournalFile Sealed() => this with { Header = Header with { IsSealed = true } };

    public List<JournalEntry> EntriesFrom(long position) =>
        [.. Lines.Skip((int)(position - Header.First)).Select(line => Read(line, LogJson.Default.JournalEntry))];

    /// <summary>The entries that name a host.</summary>
    public List<JournalEntry> EntriesOf(string hostId)
    {
        var name = JsonSerializer.SerializeToUtf8Bytes(hostId, LogJson.Default.String);
        return [.. Lines.Where(line => line.Span.IndexOf(name) >= 0).Select(line => Read(line, LogJson.Default.JournalEntry))];
    }

    public MemoryStream ToStream()
    {
        var content = new MemoryStream();
        JsonSerializer.Serialize(content, Header, LogJson.Default.JournalHeader);
        foreach (var line in Lines)
        {
            content.WriteByte((byte)'\n');
            content.Write(line.Span);
        }
        content.Position = 0;
        return content;
    }

    private static T Read<T>(ReadOnlyMemory<byte> line, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(line.Span, type) ?? throw new JsonException("A line is null.");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new InvalidDataException($"A journal in the container '{GridFiles.Container}' is corrupt: {e.Message}", e);
        }
    }
}
