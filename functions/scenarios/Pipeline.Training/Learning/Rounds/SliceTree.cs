using System.Numerics;
using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>Adds up the pieces of a round in a tree over the slices that is the same whoever computed which: floating-point sums
/// depend on their order, and so the sum does not depend on the number of workers.</summary>
internal static class SliceTree
{
    /// <summary>Adds pieces up as far as they are neighbours in the tree: to one where they cover it all.</summary>
    public static IReadOnlyList<Piece> Combine(IReadOnlyList<Piece> pieces, int slices, Func<Piece, Piece, Piece>? add = null)
    {
        var sorted = pieces.OrderBy(p => p.Low).ToList();
        return sorted.Count <= 1 ? sorted : Combine(sorted, 0, slices, add ?? Add);
    }

    /// <summary>One sum of all pieces.</summary>
    public static Piece Sum(IReadOnlyList<Piece> pieces, int slices) => Combine(pieces, slices).Aggregate(Add);

    /// <summary>How many pieces a range of slices is combined to.</summary>
    public static int CountPieces(int low, int high, int slices) =>
        Combine([.. Enumerable.Range(low, high - low).Select(slice => new Piece(slice, slice + 1, 0, 0, []))], slices).Count;

    /// <summary>Cuts the slices into ranges of which each is combined to one piece.</summary>
    public static List<(int Low, int High)> Subtrees(int count, int slices)
    {
        List<(int Low, int High)> ranges = [(0, slices)];
        while (ranges.Count < count)
        {
            var (index, (low, high)) = ranges.Index().MaxBy(range => range.Item.High - range.Item.Low);
            ranges[index] = (low, Middle(low, high));
            ranges.Insert(index + 1, (Middle(low, high), high));
        }
        return ranges;
    }

    private static List<Piece> Combine(List<Piece> pieces, int low, int high, Func<Piece, Piece, Piece> add)
    {
        if (pieces.Count <= 1)
            return pieces;
        var middle = Middle(low, high);
        // A worker that sends one sum for all its slices may reach over the middle: then there is but their order to go by.
        if (high - low <= 1 || pieces.Exists(p => p.Low < middle && p.High > middle))
            return [pieces.Aggregate(add)];
        var left = Combine([.. pieces.Where(p => p.High <= middle)], low, middle, add);
        var right = Combine([.. pieces.Where(p => p.Low >= middle)], middle, high, add);
        var whole = left is [{ } a] && right is [{ } b] && a.Low == low && a.High == middle && b.Low == middle && b.High == high;
        return whole ? [add(left[0], right[0])] : [.. left, .. right];
    }

    // The greatest power of two below the size, so that nodes of the same place are the same whatever the total.
    private static int Middle(int low, int high) => low + (int)(BitOperations.RoundUpToPowerOf2((uint)(high - low)) / 2);

    private static Piece Add(Piece a, Piece b) => Add(a, b, GC.AllocateUninitializedArray<float>(a.Values.Length));

    /// <summary>Adds two pieces into an array, which may be the values of either.</summary>
    public static Piece Add(Piece a, Piece b, float[] sum)
    {
        TensorPrimitives.Add(a.Values, b.Values, sum);
        return new Piece(Math.Min(a.Low, b.Low), Math.Max(a.High, b.High), a.Weight + b.Weight, a.Loss + b.Loss, sum);
    }
}
