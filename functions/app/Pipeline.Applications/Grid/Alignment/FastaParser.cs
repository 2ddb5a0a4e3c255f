using System.Text;

namespace Pipeline.Grid.Applications.Alignment;

/// <summary>Reads FASTA, and FASTQ without its qualities, also in gzip. What is no sequence is refused with its line, for a wrong base is worse than no answer.</summary>
internal static class FastaParser
{
    /// <summary>The longest file, in bytes.</summary>
    public const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>The longest line, in bytes; whole genomes stand in one.</summary>
    public const int MaxLine = 16 * 1024 * 1024;

    /// <summary>The longest name.</summary>
    public const int MaxName = 200;

    private const int MaxSequences = 1_000_000;

    /// <summary>The sequences of a file, in its order.</summary>
    /// <param name="text">The file.</param>
    /// <param name="alphabet">The letters of its sequences.</param>
    /// <param name="file">What it is called in messages.</param>
    /// <param name="mayBeEmpty">Whether there may be sequences without letters, as programs that cut off bad ends leave them.</param>
    /// <exception cref="InvalidDataException">It is no FASTA of this alphabet, or too large; the message says where.</exception>
    public static List<Sequence> Parse(ReadOnlySpan<byte> text, Alphabet alphabet, string file, bool mayBeEmpty = false)
    {
        if (text is [0x1F, 0x8B, ..])
            text = Unpack(text, file);
        if (text.Length > MaxBytes)
            throw Wrong(file, $"it is {ByteSize.Format(text.Length)}; the limit is {ByteSize.Format(MaxBytes)}. Split it.");
        if (text.StartsWith(Encoding.UTF8.Preamble))
            text = text[Encoding.UTF8.Preamble.Length..];
        var sequences = new List<Sequence>();
        string? name = null;
        var codes = new List<byte>();
        var header = text.TrimStart("\r\n \t"u8) is [(byte)'@', ..] ? '@' : '>';
        var qualities = 0;
        for (var number = 1; !text.IsEmpty; number++)
        {
            var end = text.IndexOf((byte)'\n');
            var line = end < 0 ? text : text[..end];
            text = end < 0 ? [] : text[(end + 1)..];
            if (line.Length > MaxLine)
                throw Wrong(file, $"line {number} is {ByteSize.Format(line.Length)}; the limit is {ByteSize.Format(MaxLine)}.");
            line = line.TrimEnd("\r \t"u8);
            if (line.IsEmpty)
                continue;
            // In FASTQ, as many qualities follow as there are letters, and any of them may look like a header.
            if (qualities > 0)
            {
                qualities -= line.Length;
                continue;
            }
            if (header == '@' && line[0] == '+')
            {
                qualities = codes.Count;
                continue;
            }
            if (line[0] == header)
            {
                Close(file, sequences, name, codes, mayBeEmpty);
                name = Name(file, line[1..], number);
                continue;
            }
            if (name is null)
                throw Wrong(file, $"line {number} comes before the first header. A FASTA file must start with a line such as '>name'.");
            for (var column = 0; column < line.Length; column++)
            {
                if (!alphabet.TryCode(line[column], out var code))
                    throw Wrong(file, $"line {number}, column {column + 1}: {Shown(line[column])} is not a {alphabet.Name} letter.");
                codes.Add(code);
            }
        }
        Close(file, sequences, name, codes, mayBeEmpty);
        return sequences.Count > 0 ? sequences : throw Wrong(file, "it contains no sequences.");
    }

    private static byte[] Unpack(ReadOnlySpan<byte> packed, string file)
    {
        byte[]? text;
        try
        {
            text = Unpacking.Read(packed.ToArray(), Decompression.Gzip, MaxBytes);
        }
        catch (InvalidDataException e)
        {
            throw Wrong(file, $"it cannot be decompressed ({e.Message.TrimEnd('.')}).");
        }
        return text ?? throw Wrong(file, $"it exceeds the limit of {ByteSize.Format(MaxBytes)} when decompressed. Split it.");
    }

    private static void Close(string file, List<Sequence> sequences, string? name, List<byte> codes, bool mayBeEmpty)
    {
        if (name is null)
            return;
        if (codes.Count == 0 && !mayBeEmpty)
            throw Wrong(file, $"the sequence '{name}' is empty.");
        if (sequences.Count == MaxSequences)
            throw Wrong(file, $"it has more than {MaxSequences:N0} sequences. Split it.");
        sequences.Add(new Sequence(name, [.. codes]));
        codes.Clear();
    }

    private static string Name(string file, ReadOnlySpan<byte> header, int line)
    {
        header = header.TrimStart(" \t"u8);
        var end = header.IndexOfAny(" \t"u8);
        var word = end < 0 ? header : header[..end];
        if (word.IsEmpty)
            throw Wrong(file, $"the header in line {line} has no name. Write '>name'.");
        if (word.Length > MaxName)
            throw Wrong(file, $"the name in line {line} has {word.Length} characters; the limit is {MaxName}.");
        return !word.ContainsAnyExceptInRange((byte)'!', (byte)'~') ? Encoding.ASCII.GetString(word)
            : throw Wrong(file, $"the name in line {line} has characters other than printable ASCII.");
    }

    private static string Shown(byte letter) => letter is > 32 and < 127 ? $"'{(char)letter}'" : $"the byte 0x{letter:x2}";

    private static InvalidDataException Wrong(string file, string what) => new($"FASTA file '{file}': {what}");
}
