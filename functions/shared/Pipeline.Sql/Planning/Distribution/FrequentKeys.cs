namespace Pipeline.Sql;

/// <summary>Separates the rows of skewed keys from the others, which can then be shuffled without overloading a task.</summary>
internal sealed class FrequentKeys(Distributor distributor, IReadOnlyList<SqlExpr> keys)
{
    /// <summary>The most Parquet that one key should bring to a task. The disk of a small instance holds three times as much.</summary>
    public const long MaxBytesOfKey = 256 << 20;

    // A key of that size is missed with a probability of e to the minus this.
    private const int SampledPerKey = 16;

    private ExpressionCompiler Compiler => distributor.Compiler;

    /// <summary>The rows whose key is in a sample, and the others; null unless they are cheap to read three times.</summary>
    public (Placement Frequent, Placement Rare)? TrySplit(Placement input)
    {
        if (!input.Plan.Descendants().All(node => node is ScanNode or FilterNode or ProjectNode && !RandomValues.AreDrawnBy(node)))
            return null;

        // Equal keys have equal hashes, and a collision only takes a rare key for a frequent one.
        var exchanges = distributor.Exchanges;
        var hash = Compiler.FromText($"hash({string.Join(", ", exchanges.KeysOf(keys).Select(key => key.Sql))})");
        var size = (long)(SampledPerKey * exchanges.Estimator.MaxBytes(input.Plan) / MaxBytesOfKey);
        var sampled = new Assignment(Compiler.NewColumn("frequent key", "UBIGINT"), hash);
        var sample = new ProjectNode(distributor.Sample(input, hash.Columns, size), [sampled]);
        var broadcast = new ExchangeNode(sample, 0, []) { IsShared = true };
        var isFrequent = Compiler.NewColumn("is frequent", "BOOLEAN");
        var marked = input.Then(rows =>
            new ApplyNode(rows, broadcast, SubqueryKind.Any, isFrequent) { Operands = [hash], Comparison = "=" });
        return (Filter("TRUE"), Filter("FALSE"));

        // With a plain IN, DuckDB may swap the sides of its join, which would change the order of the rows.
        Placement Filter(string value) =>
            marked.Then(rows => rows.Where([Compiler.FromText($"{isFrequent} IS {value}")]).Select(input.Plan.Columns));
    }
}
