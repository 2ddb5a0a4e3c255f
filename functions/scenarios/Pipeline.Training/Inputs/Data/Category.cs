using System.Collections.Frozen;

namespace Pipeline.Training;

/// <summary>Texts as samples hold them: by a number that follows from the text alone, so that rows can be read before anybody knows which
/// texts there are.</summary>
internal static class Category
{
    /// <summary>The number of a text that is missing.</summary>
    public const double Missing = -1;

    /// <summary>The most texts of a feature that one task may find. Where there are more, they are no categories.</summary>
    public const int Most = 100_000;

    /// <summary>The number of a text: 52 bits, which a sample holds exactly. Among a thousand texts, one in a trillion unknown ones has the number
    /// of another.</summary>
    public static double NumberOf(string text)
    {
        var mixed = (ulong)text.Length;
        foreach (var letter in text)
            mixed = SeededRandom.Mix(mixed, letter);
        return mixed >> 12;
    }

    /// <summary>The places of texts among a feature's inputs, by their numbers.</summary>
    public static FrozenDictionary<double, int> Places(IReadOnlyList<string> categories) =>
        categories.Index().GroupBy(c => NumberOf(c.Item)).ToFrozenDictionary(group => group.Key, group => group.First().Index);
}
