using System.Text;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>The names of FASTA and FASTQ records, by which mates are recognised.</summary>
internal static class ReadNames
{
    /// <summary>Whether two records have one name, apart from a final <c>/1</c> or <c>/2</c>.</summary>
    public static bool AreEqual(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        WithoutSlash(Of(first)).SequenceEqual(WithoutSlash(Of(second)));

    /// <summary>Whether records of two files are mates. Their names may also differ by a final 1 and 2 behind another separator, as in
    /// <c>SRR001.7.1</c>. Within one file, such names may be those of two unpaired reads.</summary>
    public static bool AreMates(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) => AreEqual(first, second)
        || (Of(first) is [.. var left, (byte)'.' or (byte)'_' or (byte)':' or (byte)'-', (byte)'1']
            && Of(second) is [.. var right, _, (byte)'2'] && left.SequenceEqual(right));

    /// <summary>A record's name in a message.</summary>
    public static string Show(ReadOnlySpan<byte> record) => Of(record) is var name && name.Length > 100
        ? Encoding.UTF8.GetString(name[..100]) + "…"
        : Encoding.UTF8.GetString(name);

    // From behind '>' or '@' to the first space. A file's first record may begin with empty lines.
    private static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> record)
    {
        var line = record.TrimStart("\r\n"u8)[1..];
        return line[..line.IndexOfAny(" \t\r\n"u8)];
    }

    private static ReadOnlySpan<byte> WithoutSlash(ReadOnlySpan<byte> name) =>
        name is [.. var stem, (byte)'/', (byte)'1' or (byte)'2'] ? stem : name;
}
