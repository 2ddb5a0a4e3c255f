namespace Pipeline.Storage;

/// <summary>Finds values in texts, where they count as whole words only.</summary>
internal static class SubjectText
{
    // A shorter word, or a shorter number, also means other things.
    private const int Distinctive = 6;
    private const int DistinctiveNumber = 9;

    /// <summary>Whether a value means somebody wherever it stands, and not only beside the name of its column.</summary>
    public static bool IsDistinctive(string value) => value.Length >= (value.All(char.IsAsciiDigit) ? DistinctiveNumber : Distinctive);

    /// <summary>Whether a text names somebody: a value that means nobody else, or any value in a text that names its column, too.</summary>
    public static bool Names(string text, DataSubject subject) => subject.Keys.Any(key =>
        Find(text, key.Value, 0) >= 0 && (IsDistinctive(key.Value) || Find(text, key.Column, 0, StringComparison.OrdinalIgnoreCase) >= 0));

    /// <summary>Puts another text in the place of a value.</summary>
    public static string Replace(string text, string value, string other)
    {
        for (var at = Find(text, value, 0); at >= 0; at = Find(text, value, at + other.Length)) text = string.Concat(text.AsSpan(0, at), other, text.AsSpan(at + value.Length));
        return text;
    }

    private static int Find(string text, string word, int from, StringComparison comparison = StringComparison.Ordinal)
    {
        if (word.Length == 0) return -1;
        for (var at = from; at <= text.Length && (at = text.IndexOf(word, at, comparison)) >= 0; at++)
        {
            if (!IsInWord(text, at - 1, word[0]) && !IsInWord(text, at + word.Length, word[^1])) return at;
        }

        return -1;
    }

    private static bool IsInWord(string text, int at, char neighbour) => at >= 0 && at < text.Length && char.IsLetterOrDigit(text[at]) && char.IsLetterOrDigit(neighbour);
}
