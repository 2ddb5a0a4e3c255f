using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// The keys of pseudonyms. Equal texts have equal pseudonyms, until one is forgotten: then nobody can compute it any more, and the text gets another one
/// should it come again. Each generation of the key takes the pseudonyms of the one before, so that old ones can be mapped without the texts.
/// </summary>
internal sealed class PseudonymRing
{
    private const byte Version = 1;
    private const int TextsKept = 1 << 16;

    private readonly List<Generation> _generations;

    // Columns repeat their values. What two texts with the same place have in common is that one of them is computed again.
    private readonly Known?[] _known = new Known?[TextsKept];

    private PseudonymRing(List<Generation> generations) => _generations = generations;

    /// <summary>The number of the last generation; the first one's is 1.</summary>
    public int Last => _generations.Count;

    /// <summary>Makes a ring that nobody can know.</summary>
    public static PseudonymRing Create() => new([Generation.Create()]);

    /// <summary>The pseudonym of a text, or of an earlier pseudonym.</summary>
    public string Of(string text)
    {
        ref var known = ref _known[text.GetHashCode(StringComparison.Ordinal) & (TextsKept - 1)];
        if (known is { } found && found.Text == text) return found.Pseudonym;
        var pseudonym = Compute(text, null, Last);
        known = new Known(text, pseudonym);
        return pseudonym;
    }

    /// <summary>The pseudonyms of a text in all generations. Of a pseudonym, those from its own generation on.</summary>
    public List<string> InAllGenerations(string text)
    {
        var first = PseudonymText.TryRead(text, out var own, stackalloc byte[PseudonymText.Bytes]) && own <= Last ? own : 1;
        return [.. Enumerable.Range(first, Last - first + 1).Select(generation => Compute(text, null, generation))];
    }

    /// <summary>A keyed hash that rotations and erasures leave as it is. Its first byte sets it apart from all UTF-8 input.</summary>
    public byte[] Sign(string text) => HMACSHA256.HashData(_generations[0].Key, (byte[])[0xFF, .. Encoding.UTF8.GetBytes(text)]);

    /// <summary>Forgets the key of a text. Nobody else may use the ring meanwhile.</summary>
    /// <returns>The pseudonym that it had.</returns>
    public string Forget(string text)
    {
        var places = new List<Place>();
        var pseudonym = Compute(text, places, Last);
        foreach (var (generation, function, place) in places) generation.Forget(function, place);
        Array.Clear(_known);
        return pseudonym;
    }

    /// <summary>Adds a generation: from now on all pseudonyms are others.</summary>
    public void Rotate()
    {
        _generations.Add(Generation.Create());
        Array.Clear(_known);
    }

    /// <summary>The ring as bytes.</summary>
    public byte[] Write()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(_generations.Count);
        foreach (var generation in _generations)
        {
            writer.Write(generation.Key);
            writer.Write(generation.Functions.Count);
            foreach (var function in generation.Functions) function.Write(writer);
        }

        return bytes.ToArray();
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public static PseudonymRing Read(byte[] bytes)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes));
            if (reader.ReadByte() != Version) throw new InvalidDataException("The file was written by a different version of the app.");
            var generations = new List<Generation>();
            for (var left = reader.ReadInt32(); left > 0; left--)
            {
                var (key, functions) = (reader.ReadBytes(PuncturableFunction.Bytes), new List<PuncturableFunction>());
                for (var more = reader.ReadInt32(); more > 0; more--) functions.Add(PuncturableFunction.Read(reader));
                generations.Add(new Generation(key, functions));
            }

            return new PseudonymRing(generations);
        }
        catch (EndOfStreamException e)
        {
            throw new InvalidDataException("The file is truncated.", e);
        }
    }

    private string Compute(string text, List<Place>? places, int last)
    {
        Span<byte> bytes = stackalloc byte[PseudonymText.Bytes];
        var isPseudonym = PseudonymText.TryRead(text, out var before, bytes) && before <= _generations.Count;
        if (!isPseudonym)
        {
            _generations[0].Apply(Encoding.UTF8.GetBytes(text), bytes, places);
            before = 1;
        }

        foreach (var generation in _generations.Take(last).Skip(before)) generation.Apply(bytes.ToArray(), bytes, places);
        return PseudonymText.Write(last, bytes);
    }

    private sealed record Known(string Text, string Pseudonym);

    /// <summary>A generation.</summary>
    /// <param name="Key">What makes a place of a text, so that nobody can tell from the ring whose was forgotten without the text itself.</param>
    /// <param name="Functions">The first that has not forgotten a place counts there; the last has forgotten none.</param>
    private sealed record Generation(byte[] Key, List<PuncturableFunction> Functions)
    {
        public static Generation Create() => new(RandomNumberGenerator.GetBytes(PuncturableFunction.Bytes), [PuncturableFunction.Create()]);

        public void Apply(byte[] text, Span<byte> pseudonym, List<Place>? places)
        {
            Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
            ShortKeyHmac.Compute(Key, text, hash);
            var place = BinaryPrimitives.ReadUInt64BigEndian(hash);
            Span<byte> value = stackalloc byte[PuncturableFunction.Bytes];
            var index = 0;
            while (!Functions[index].TryGet(place, value)) index++;
            ShortKeyHmac.Compute(value, hash, value);
            value[..pseudonym.Length].CopyTo(pseudonym);
            places?.Add(new Place(this, index, place));
        }

        public void Forget(int function, ulong place)
        {
            Functions[function].Forget(place);
            if (function == Functions.Count - 1) Functions.Add(PuncturableFunction.Create());
        }
    }

    /// <summary>Where a text has a value in a generation.</summary>
    private sealed record Place(Generation Generation, int Function, ulong Number);
}
