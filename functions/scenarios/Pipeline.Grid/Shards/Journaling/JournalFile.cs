using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Pipeline.Grid.Log;

namespace Pipeline.Grid.Journaling;

/// <summary>A journal as it is stored: JSON Lines, so that neither its writer nor a reader converts all entries each time.</summary>
internal sealed record JournalFile(JournalHeader Header, IReadOnlyList<ReadOnlyMemory<byte>> Lines)
{
    public bool IsEmpty => Lines.Count == 0 && !Header.HoldsUnits();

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

    public IEnumerable<JournalEntry> Entries() => Lines.Select(line => Read(line, LogJson.Default.JournalEntry));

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
