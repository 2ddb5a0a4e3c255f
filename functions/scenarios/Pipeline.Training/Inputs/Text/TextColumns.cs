namespace Pipeline.Training;

/// <summary>Tells free text from categories, by the distinct strings of a feature and their numbers of rows.</summary>
internal static class TextColumns
{
    private const int MinDistinct = 33;
    private const int MaxSampleStrings = 20_000;
    private const int MaxSampleCharacters = 8_000_000;

    /// <summary>Whether there are many strings of several words each.</summary>
    public static bool LooksLikeText(IReadOnlyDictionary<string, long> strings)
    {
        if (strings.Count < MinDistinct)
            return false;
        var seldomRepeat = strings.Count >= 0.2 * strings.Values.Sum();
        return (seldomRepeat || strings.Count > FeatureSpec.UsualCategories) && strings.Keys.Average(CountWords) >= 2;
    }

    /// <summary>Enough strings to choose a vocabulary from. The choice is by hash, so the order of the rows has no effect.</summary>
    public static Dictionary<string, long> Sample(IReadOnlyDictionary<string, long> strings)
    {
        var sample = new Dictionary<string, long>(StringComparer.Ordinal);
        long characters = 0;
        foreach (var (text, rows) in strings.OrderBy(pair => Category.NumberOf(pair.Key)).Take(MaxSampleStrings))
        {
            sample[text] = rows;
            characters += text.Length;
            if (characters > MaxSampleCharacters)
                break;
        }
        return sample;
    }

    private static double CountWords(string text)
    {
        var words = 0.0;
        var previous = ' ';
        foreach (var character in text)
        {
            if (IsWrittenWithoutSpaces(character))
                words += 1 / 3.0;
            else if (char.IsWhiteSpace(previous) && !char.IsWhiteSpace(character))
                words++;
            previous = character;
        }
        return words;
    }

    // Thai, Lao, Japanese and Chinese.
    private static bool IsWrittenWithoutSpaces(char character) =>
        character is (>= '\u0e00' and <= '\u0eff') or (>= '\u3040' and <= '\u9fff');
}
