using System.Buffers;
using System.Text;

namespace Pipeline.Training;

/// <summary>Gradient-boosted trees, read from LightGBM's text format. Each round has one tree for each output.</summary>
internal sealed class TreeEnsemble : Estimator
{
    // Each tree is applied to as many rows as fit into the processor's cache.
    private const int BlockValues = 32_768;

    private readonly DecisionTree[] _trees;

    /// <exception cref="InvalidDataException">The file is corrupt.</exception>
    public TreeEnsemble(DataSpec data, Scaling scaling, byte[] file)
        : base(data, scaling, new TreeEncoder(data))
    {
        if (Encoding.UTF8.GetString(file).Split("\nend of trees") is not [var trees, _])
            throw new InvalidDataException("It is not a complete LightGBM model.");
        _trees = [.. trees.Split("\nTree=").Skip(1).Select(tree => DecisionTree.Parse(tree, Width))];
        if (_trees.Length == 0 || _trees.Length % Outputs != 0)
            throw new InvalidDataException("Trees are missing.");
    }

    public override string Description =>
        $"{_trees.Length:N0} gradient-boosted trees with {_trees.Sum(tree => tree.Leaves.Length):N0} leaves, over {Width:N0} inputs.";

    public override string Write(OnnxGraph graph, ModelDocument document) =>
        OnnxTrees.Write(graph, OnnxFeatures.ForTrees(graph, document.Data), _trees, Outputs);

    protected override void Score(SparseMatrix inputs, int rows, Span<double> scores)
    {
        var blockRows = Math.Clamp(BlockValues / Width, 1, rows);
        var block = ArrayPool<double>.Shared.Rent(blockRows * Width);
        for (var first = 0; first < rows; first += blockRows)
        {
            var count = Math.Min(blockRows, rows - first);
            Array.Clear(block, 0, count * Width);
            for (var row = 0; row < count; row++)
                inputs.CopyRow(first + row, block.AsSpan(row * Width, Width));
            for (var tree = 0; tree < _trees.Length; tree++)
            {
                var output = tree % Outputs;
                for (var row = 0; row < count; row++)
                    scores[((first + row) * Outputs) + output] += _trees[tree].Predict(block.AsSpan(row * Width, Width));
            }
        }
        ArrayPool<double>.Shared.Return(block);
    }
}
