namespace Pipeline.Training;

/// <summary>The distinct strings of the features that may be text. In a prepared piece they follow the samples.</summary>
internal static class StoredStrings
{
    /// <summary>The bytes of a piece.</summary>
    public static byte[] Append(Samples samples, DataSpec data, Dictionary<double, string> strings)
    {
        var numbers = new HashSet<double>();
        foreach (var (index, _) in data.Features.Index().Where(feature => feature.Item.MayBeText))
        {
            for (var row = 0; row < samples.Count; row++)
                numbers.Add(samples.Numbers[(row * samples.Width) + index]);
        }
        numbers.Remove(Category.Missing);
        if (numbers.Count == 0)
            return samples.ToBytes();
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        foreach (var number in numbers.Order())
        {
            writer.Write(number);
            writer.Write(strings[number]);
        }
        return [.. samples.ToBytes(), .. stream.GetBuffer().AsSpan(0, (int)stream.Length)];
    }

    /// <summary>Adds the strings that start at an offset of a piece.</summary>
    public static void Read(byte[] piece, int offset, Dictionary<double, string> strings)
    {
        using var reader = new BinaryReader(new MemoryStream(piece, offset, piece.Length - offset));
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            strings[reader.ReadDouble()] = reader.ReadString();
    }
}
