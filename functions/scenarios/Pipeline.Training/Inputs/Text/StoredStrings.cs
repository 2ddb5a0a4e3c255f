namespace Pipeline.Training;

/// <summary>The distinct strings of the features that may be text. In a prepared piece they follow the samples.</summary>
internal static class StoredStrings
{
    /// <summary>The numbers that stand for such strings in some samples.</summary>
    public static IEnumerable<double> NumbersIn(Samples samples, DataSpec data) => data.Features.Index().Where(one => one.Item.MayBeText)
        .SelectMany(feature => samples.Column(feature.Index)).Where(number => number != Category.Missing);

    /// <summary>The strings of some numbers, as a piece has them.</summary>
    public static byte[] ToBytes(HashSet<double> numbers, Dictionary<double, string> strings)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        foreach (var number in numbers.Order())
        {
            writer.Write(number);
            writer.Write(strings[number]);
        }
        return stream.ToArray();
    }

    /// <summary>Adds the strings that start at an offset of a piece.</summary>
    public static void Read(byte[] piece, int offset, Dictionary<double, string> strings)
    {
        using var reader = new BinaryReader(new MemoryStream(piece, offset, piece.Length - offset));
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            strings[reader.ReadDouble()] = reader.ReadString();
    }
}
