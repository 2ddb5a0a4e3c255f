using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>Samples in memory, one after the other: numbers as they were read, or images a byte a value (channel by channel, row by
/// row), and labels. Numbers have 64 bits until they are scaled: of a time in seconds, 32 would keep the hour at best.</summary>
internal sealed class Samples(int width, bool isImage)
{
    /// <summary>How many numbers, or bytes, a sample has.</summary>
    public int Width => width;

    /// <summary>How many samples there are.</summary>
    public int Count => Labels.Count;

    /// <summary>The numbers; empty where samples are images.</summary>
    public List<double> Numbers { get; } = [];

    /// <summary>The images; empty where samples are numbers.</summary>
    public List<byte> Pixels { get; } = [];

    /// <summary>For images that were read from a table with the column <c>file</c>, each one's value there; otherwise empty.</summary>
    public List<string?> Files { get; } = [];

    /// <summary>The strings that numbers stand for, if the reader kept them. For one piece of images, their files by their index.</summary>
    public IReadOnlyDictionary<double, string>? Strings { get; set; }

    /// <summary>The labels: the number of the class, or the quantity.</summary>
    public List<double> Labels { get; } = [];

    /// <summary>The bytes of one sample as stored.</summary>
    public int Stride => (isImage ? width : width * sizeof(double)) + sizeof(double);

    public void Add(Samples other, int index)
    {
        if (isImage)
            Pixels.AddRange(CollectionsMarshal.AsSpan(other.Pixels).Slice(index * width, width));
        else
            Numbers.AddRange(CollectionsMarshal.AsSpan(other.Numbers).Slice(index * width, width));
        Labels.Add(other.Labels[index]);
        if (other.Files.Count > 0)
            Files.Add(other.Files[index]);
    }

    /// <summary>The values of one feature.</summary>
    public IEnumerable<double> Column(int feature) => Enumerable.Range(0, Count).Select(row => Numbers[(row * width) + feature]);

    /// <summary>A copy of some of them.</summary>
    public Samples Subset(IEnumerable<int> rows)
    {
        var subset = new Samples(width, isImage) { Strings = Strings };
        foreach (var row in rows)
            subset.Add(this, row);
        return subset;
    }

    /// <summary>All inputs, then all labels, little-endian.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[(long)Count * Stride];
        CopyTo(bytes);
        return bytes;
    }

    /// <inheritdoc cref="ToBytes"/>
    public void CopyTo(Span<byte> bytes)
    {
        var inputs = isImage ? CollectionsMarshal.AsSpan(Pixels) : MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(Numbers));
        inputs.CopyTo(bytes);
        MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(Labels)).CopyTo(bytes[inputs.Length..]);
    }

    /// <summary>Removes all samples, and makes room for a number of others.</summary>
    public void Reset(int capacity)
    {
        Numbers.Clear();
        Pixels.Clear();
        Labels.Clear();
        Files.Clear();
        _ = isImage ? Pixels.EnsureCapacity(capacity * width) : Numbers.EnsureCapacity(capacity * width);
    }

    /// <summary>Adds samples from what <see cref="ToBytes"/> gave.</summary>
    /// <param name="bytes">The samples.</param>
    /// <param name="count">How many they are.</param>
    public void AddBytes(ReadOnlySpan<byte> bytes, int count)
    {
        var labels = bytes[^(count * sizeof(double))..];
        var inputs = bytes[..^labels.Length];
        if (isImage)
            Pixels.AddRange(inputs);
        else
            Numbers.AddRange(MemoryMarshal.Cast<byte, double>(inputs));
        Labels.AddRange(MemoryMarshal.Cast<byte, double>(labels));
    }
}
