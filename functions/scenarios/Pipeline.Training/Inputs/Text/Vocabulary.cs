using System.Collections;
using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>The terms of a text feature that have an input. They are stored in binary, as each prediction reads the document.</summary>
internal sealed class Vocabulary
{
    private Dictionary<uint, int>? _positions;

    /// <summary>The hash of each term, as little-endian 32-bit integers.</summary>
    public byte[] Hashes { get; init; } = [];

    /// <summary>The inverse document frequency of each term, as little-endian 32-bit floats.</summary>
    public byte[] Idf { get; init; } = [];

    /// <summary>How many of the terms a training text has, on average.</summary>
    public double MeanTerms { get; init; }

    /// <summary>The number of terms.</summary>
    public int Count => Hashes.Length / sizeof(uint);

    /// <summary>Takes the terms that occur in the most rows, and in two at least.</summary>
    /// <param name="texts">Distinct texts, each with its number of rows.</param>
    /// <param name="maxTerms">The size limit.</param>
    public static Vocabulary Build(IReadOnlyDictionary<string, long> texts, int maxTerms)
    {
        var frequencies = new Dictionary<uint, long>();
        foreach (var (text, count) in texts)
        {
            foreach (var hash in TextTerms.Hashes(text).Distinct())
                CollectionsMarshal.GetValueRefOrAddDefault(frequencies, hash, out _) += count;
        }
        var terms = frequencies.Where(term => term.Value > 1).OrderByDescending(term => term.Value).ThenBy(term => term.Key)
            .Take(maxTerms).ToArray();
        var rows = texts.Values.Sum();
        var idf = Array.ConvertAll(terms, term => (float)(1 + Math.Log((1.0 + rows) / (1 + term.Value))));
        return new Vocabulary
        {
            Hashes = MemoryMarshal.AsBytes(Array.ConvertAll(terms, term => term.Key).AsSpan()).ToArray(),
            Idf = MemoryMarshal.AsBytes(idf.AsSpan()).ToArray(),
            MeanTerms = terms.Sum(term => (double)term.Value) / Math.Max(rows, 1),
        };
    }

    public uint[] TermHashes() => MemoryMarshal.Cast<byte, uint>(Hashes).ToArray();

    public ReadOnlySpan<float> Weights() => MemoryMarshal.Cast<byte, float>(Idf);

    /// <summary>The positions of the terms that a text has, each once.</summary>
    public List<int> Find(string text)
    {
        _positions ??= TermHashes().Index().ToDictionary(term => term.Item, term => term.Index);
        var hashes = TextTerms.Hashes(text);
        var found = new List<int>(Math.Min(hashes.Count, Count));
        var seen = new BitArray(Count);
        foreach (var hash in hashes)
        {
            if (!_positions.TryGetValue(hash, out var position) || seen[position])
                continue;
            seen[position] = true;
            found.Add(position);
        }
        return found;
    }
}
