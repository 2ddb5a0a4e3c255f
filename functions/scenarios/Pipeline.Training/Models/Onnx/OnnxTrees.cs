namespace Pipeline.Training;

/// <summary>Writes trees as a <c>TreeEnsembleRegressor</c> with 64-bit thresholds, so that each row reaches the same leaves.</summary>
internal static class OnnxTrees
{
    private const string Leaf = "LEAF";

    /// <summary>Adds the operator, and returns the name of its scores.</summary>
    public static string Write(OnnxGraph graph, string inputs, IReadOnlyList<DecisionTree> trees, int outputs)
    {
        var nodes = trees.SelectMany(Nodes).ToArray();
        var leaves = Array.FindAll(nodes, node => node.Mode == Leaf);
        return graph.AddMachineLearning("TreeEnsembleRegressor", inputs,
            ("n_targets", outputs),
            ("nodes_treeids", Array.ConvertAll(nodes, node => node.Tree)),
            ("nodes_nodeids", Array.ConvertAll(nodes, node => node.Id)),
            ("nodes_modes", Array.ConvertAll(nodes, node => node.Mode)),
            ("nodes_featureids", Array.ConvertAll(nodes, node => node.Input)),
            ("nodes_values_as_tensor", Array.ConvertAll(nodes, node => node.Value)),
            ("nodes_truenodeids", Array.ConvertAll(nodes, node => node.IfTrue)),
            ("nodes_falsenodeids", Array.ConvertAll(nodes, node => node.IfFalse)),
            ("nodes_missing_value_tracks_true", Array.ConvertAll(nodes, node => node.MissingIsTrue ? 1 : 0)),
            ("target_treeids", Array.ConvertAll(leaves, leaf => leaf.Tree)),
            ("target_nodeids", Array.ConvertAll(leaves, leaf => leaf.Id)),
            ("target_ids", Array.ConvertAll(leaves, leaf => leaf.Tree % outputs)),
            ("target_weights_as_tensor", Array.ConvertAll(leaves, leaf => leaf.Value)));
    }

    // The operator has no test for a set of categories, so such a split is a chain of comparisons that share their true branch.
    private static IEnumerable<Node> Nodes(DecisionTree tree, int number)
    {
        var comparisons = Array.ConvertAll(tree.Splits, ComparedValues);
        List<int> firstIds = [0];
        foreach (var values in comparisons)
            firstIds.Add(firstIds[^1] + values.Length);

        foreach (var (index, split) in tree.Splits.Index())
        {
            var mode = split.Categories is null ? "BRANCH_LEQ" : "BRANCH_EQ";
            foreach (var (offset, value) in comparisons[index].Index())
            {
                var id = firstIds[index] + offset;
                var ifFalse = offset + 1 < comparisons[index].Length ? id + 1 : IdOf(split.Right);
                yield return new Node(number, id, mode, value, split.Input, IdOf(split.Left), ifFalse, split.MissingGoesLeft);
            }
        }
        foreach (var (index, value) in tree.Leaves.Index())
            yield return new Node(number, IdOf(~index), Leaf, value);

        int IdOf(int child) => child >= 0 ? firstIds[child] : firstIds[^1] + ~child;
    }

    private static double[] ComparedValues(DecisionTree.Split split) => split.Categories is { } bits
        ? [.. Enumerable.Range(0, 32 * bits.Length).Select(category => (double)category).Where(split.GoesLeft)]
        : [split.Threshold];

    private sealed record Node(
        int Tree, int Id, string Mode, double Value, int Input = 0, int IfTrue = 0, int IfFalse = 0, bool MissingIsTrue = false);
}
