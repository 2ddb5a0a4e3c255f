using System.Globalization;

namespace Pipeline.Training;

/// <summary>A tree of a LightGBM model. A child is the index of a split, or the complement (~) of the index of a leaf.</summary>
internal sealed record DecisionTree(DecisionTree.Split[] Splits, double[] Leaves)
{
    // The bits of LightGBM's decision_type.
    private const int Categorical = 1;
    private const int DefaultLeft = 2;
    private const int MissingIsNaN = 8;

    public int Root => Splits.Length > 0 ? 0 : ~0;

    /// <summary>Parses the lines of one tree in LightGBM's text format.</summary>
    /// <exception cref="InvalidDataException">It is not a tree over that many inputs.</exception>
    public static DecisionTree Parse(string text, int inputs)
    {
        try
        {
            var fields = text.Split('\n').Select(line => line.Split('=')).Where(parts => parts.Length == 2)
                .ToDictionary(parts => parts[0], parts => parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
            var leaves = Array.ConvertAll(fields["leaf_value"], Number);
            var tree = new DecisionTree([.. Enumerable.Range(0, leaves.Length - 1).Select(index => ParseSplit(fields, index))], leaves);
            return tree.IsValid(inputs) ? tree : throw new InvalidDataException("A tree refers to a missing node or input.");
        }
        catch (Exception e)
            when (e is FormatException or OverflowException or KeyNotFoundException or ArgumentException or IndexOutOfRangeException)
        {
            throw new InvalidDataException("A tree is incomplete.", e);
        }
    }

    public double Predict(ReadOnlySpan<double> inputs)
    {
        var splits = Splits;
        var node = Root;
        while (node >= 0)
        {
            ref readonly var split = ref splits[node];
            node = split.GoesLeft(inputs[split.Input]) ? split.Left : split.Right;
        }
        return Leaves[~node];
    }

    private static Split ParseSplit(Dictionary<string, string[]> fields, int index)
    {
        var type = Integer("decision_type", index);
        var threshold = Number(fields["threshold"][index]);
        var split = new Split(Integer("split_feature", index), threshold, Integer("left_child", index), Integer("right_child", index));
        if ((type & Categorical) == 0)
            return split with { MissingGoesLeft = (type & MissingIsNaN) != 0 ? (type & DefaultLeft) != 0 : threshold >= 0 };
        var set = (int)threshold;
        var words = fields["cat_threshold"][Integer("cat_boundaries", set)..Integer("cat_boundaries", set + 1)];
        return split with { Categories = Array.ConvertAll(words, word => uint.Parse(word, CultureInfo.InvariantCulture)) };

        int Integer(string field, int position) => int.Parse(fields[field][position], CultureInfo.InvariantCulture);
    }

    private static double Number(string text) => text == "inf" ? double.PositiveInfinity : double.Parse(text, CultureInfo.InvariantCulture);

    // Children come after their parents, so every path ends.
    private bool IsValid(int inputs)
    {
        return Splits.Index().All(node =>
            (uint)node.Item.Input < inputs && IsChild(node.Item.Left, node.Index) && IsChild(node.Item.Right, node.Index));

        bool IsChild(int child, int parent) => child < 0 ? ~child < Leaves.Length : child > parent && child < Splits.Length;
    }

    /// <summary>An inner node. Numbers up to the threshold go left.</summary>
    internal readonly record struct Split(int Input, double Threshold, int Left, int Right)
    {
        public bool MissingGoesLeft { get; init; }

        /// <summary>A bit for each category that goes left; null for a split on a number.</summary>
        public uint[]? Categories { get; init; }

        public bool GoesLeft(double value)
        {
            if (Categories is not { } bits)
                return double.IsNaN(value) ? MissingGoesLeft : value <= Threshold;
            var category = (uint)value;
            return category / 32 < bits.Length && ((bits[category / 32] >> (int)(category % 32)) & 1) != 0;
        }
    }
}
