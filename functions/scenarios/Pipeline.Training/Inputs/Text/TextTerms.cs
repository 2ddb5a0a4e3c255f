using System.IO.Hashing;
using System.Text;

namespace Pipeline.Training;

/// <summary>
/// Splits a text into terms: its words, pairs of adjacent words, and character n-grams of 2 to 4, all in lower case. A term is known by
/// the CRC-32 of its UTF-8 bytes. Stored models depend on every detail, and the manual has the same in Python.
/// </summary>
internal static class TextTerms
{
    private const int MinGram = 2;
    private const int MaxGram = 4;

    /// <summary>The hashes of a text's terms, with repetitions.</summary>
    public static List<uint> Hashes(string text)
    {
        var chunks = text.ToLowerInvariant().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (chunks.Length == 0)
            return [];
        var padded = $" {string.Join(' ', chunks)} ";
        var hashes = new List<uint>(4 * padded.Length);
        AddCharacterGrams(hashes, Encoding.UTF8.GetBytes(padded));
        string? previous = null;
        foreach (var word in Words(padded))
        {
            hashes.Add(Hash($" {word} "));
            if (previous is not null)
                hashes.Add(Hash($" {previous} {word} "));
            previous = word;
        }
        return hashes;
    }

    private static uint Hash(string term) => Crc32.HashToUInt32(Encoding.UTF8.GetBytes(term));

    private static void AddCharacterGrams(List<uint> hashes, byte[] utf8)
    {
        for (var start = 0; start < utf8.Length; start = NextCharacter(utf8, start))
        {
            var end = start;
            for (var length = 1; length <= MaxGram && end < utf8.Length; length++)
            {
                end = NextCharacter(utf8, end);
                if (length >= MinGram)
                    hashes.Add(Crc32.HashToUInt32(utf8.AsSpan(start..end)));
            }
        }
    }

    // The leading ones of a character's first byte are its length, unless it is ASCII.
    private static int NextCharacter(byte[] utf8, int start) => start + Math.Max(1, (int)byte.LeadingZeroCount((byte)~utf8[start]));

    // The text ends with a space.
    private static IEnumerable<string> Words(string text)
    {
        var start = 0;
        var end = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            if (!Rune.IsLetter(rune) && !Rune.IsNumber(rune) && rune.Value != '_')
            {
                if (end > start)
                    yield return text[start..end];
                start = end + rune.Utf16SequenceLength;
            }
            end += rune.Utf16SequenceLength;
        }
    }
}
