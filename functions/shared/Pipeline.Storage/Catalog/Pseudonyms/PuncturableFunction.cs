using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>
/// A pseudorandom function of 64 bits that can forget its value at a place: the tree of Goldreich, Goldwasser and Micali, with 16 children a node. A node's
/// seed gives those of its children, so that the first one gives all. To forget a place, the seeds on its path give way to those of their other children.
/// </summary>
internal sealed class PuncturableFunction
{
    /// <summary>The bytes of a value.</summary>
    public const int Bytes = HMACSHA256.HashSizeInBytes;

    private const int Levels = 16;
    private const int Children = 16;

    // Seeds near the root serve many places: up to 70,000 of them are kept.
    private const int LevelsKept = 4;

    private readonly Node _root;

    private PuncturableFunction(Node root) => _root = root;

    /// <summary>Makes one that nobody can know.</summary>
    public static PuncturableFunction Create() => new(new Node(RandomNumberGenerator.GetBytes(Bytes)));

    /// <summary>Gives the value at a place.</summary>
    /// <returns>False where it was forgotten.</returns>
    public bool TryGet(ulong place, Span<byte> value)
    {
        var (node, level) = (_root, 0);
        for (; level < Levels; level++)
        {
            if (node.Children is null && node.Seed is not null && level < LevelsKept) node.Children = new Node?[Children];
            if (node.Children is not { } children) break;
            // Two threads may both make the same one.
            node = children[Child(place, level)] ??= new Node(Derive(node.Seed!, Child(place, level)));
        }

        if (node.Seed is null) return false;
        node.Seed.CopyTo(value);
        for (; level < Levels; level++) ShortKeyHmac.Compute(value, [(byte)Child(place, level)], value);
        return true;
    }

    /// <summary>Forgets the value at a place. Nobody else may use the function meanwhile.</summary>
    public void Forget(ulong place)
    {
        var node = _root;
        for (var level = 0; level < Levels; level++)
        {
            if (node.Seed is { } seed)
            {
                node.Children = [.. Enumerable.Range(0, Children).Select(i => node.Children?[i] ?? new Node(Derive(seed, i)))];
                Clear(node);
            }

            if (node.Children is null) return; // Forgotten before.
            node = node.Children[Child(place, level)]!;
        }

        Clear(node);
    }

    /// <summary>Writes what is left of the seeds.</summary>
    public void Write(BinaryWriter writer) => Write(writer, _root);

    /// <summary>Reads what <see cref="Write(BinaryWriter)"/> has written.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public static PuncturableFunction Read(BinaryReader reader) => new(Read(reader, 0));

    private static void Write(BinaryWriter writer, Node node)
    {
        writer.Write((byte)(node.Seed is not null ? Kind.Seed : node.Children is null ? Kind.Forgotten : Kind.Divided));
        if (node.Seed is not null) writer.Write(node.Seed);
        else foreach (var child in node.Children ?? []) Write(writer, child!);
    }

    private static Node Read(BinaryReader reader, int level) => (Kind)reader.ReadByte() switch
    {
        Kind.Seed => new Node(reader.ReadBytes(Bytes)),
        Kind.Forgotten when level == Levels => new Node(null),
        Kind.Divided when level < Levels => new Node(null) { Children = [.. Enumerable.Range(0, Children).Select(_ => Read(reader, level + 1))] },
        _ => throw new InvalidDataException("A seed is corrupt."),
    };

    private static int Child(ulong place, int level) => (int)(place >> (60 - (4 * level))) & 15;

    private static byte[] Derive(byte[] seed, int child) => HMACSHA256.HashData(seed, new[] { (byte)child });

    private static void Clear(Node node)
    {
        CryptographicOperations.ZeroMemory(node.Seed);
        node.Seed = null;
    }

    private enum Kind : byte
    {
        Forgotten,
        Seed,
        Divided,
    }

    private sealed class Node(byte[]? seed)
    {
        /// <summary>Null where it gave way to the children's, or was forgotten.</summary>
        public byte[]? Seed { get; set; } = seed;

        /// <summary>Those that are known; where there is no seed, all.</summary>
        public Node?[]? Children { get; set; }
    }
}
