using System.Numerics;

namespace Pipeline.Sql;

/// <summary>
/// Drops rows from the large side of a shuffled join before they are shuffled, by a Bloom filter of the keys of its small, filtered side.
/// </summary>
/// <remarks>
/// The filter is a table of numbered words, in one of which a key sets two bits. With more keys than expected, more rows pass. It is probed
/// by a left join. DuckDB would copy a list for each vector of rows, and may reorder an inner join into a nested loop.
/// </remarks>
internal sealed class BloomFilterRule(Distributor distributor)
{
    /// <summary>The title of a column with a filter.</summary>
    public const string Title = "Bloom filter of join keys";

    // About one row in sixty without a match passes.
    private const int KeysPerWord = 4;
    private const int MinWords = 1 << 10;
    private const int MaxWords = 1 << 19;

    // The filter costs two more stages, and a probe for each row.
    private const int MinRatio = 4;

    private ExpressionCompiler Compiler => distributor.Compiler;

    private Exchanges Exchanges => distributor.Exchanges;

    /// <summary>The target without most rows whose keys the source lacks, if that pays. Both are hash-partitioned alike.</summary>
    /// <param name="source">The small side.</param>
    /// <param name="target">The large side.</param>
    /// <param name="mayBroadcast">Whether the job broadcasts the source if it turns out small. The target is then not shuffled.</param>
    public Placement Apply(Placement source, Placement target, bool mayBroadcast = false)
    {
        if (source.Plan is not ExchangeNode { Tasks: > 0, Keys: [_, ..] } small
            || target.Plan is not ExchangeNode { Tasks: > 1, Keys: [_, ..], IsShared: false, States: null } large
            || !distributor.Filters.IsSelective(small))
            return target;
        var keys = Exchanges.Estimator.Rows(small);
        if (keys > 4.0 * KeysPerWord * MaxWords || Exchanges.Estimator.Rows(large) < MinRatio * keys) return target;
        if (mayBroadcast && IsBroadcastLikely(small, large)) return target;

        var words = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(keys / KeysPerWord, MinWords, MaxWords));
        var filter = Build(new Placement(small, source.Tasks), small.Keys, words);
        // Duplicates are removed from fewer rows, too.
        var input = large.Input is DistinctNode { IsPartial: true, On: [] } distinct
            ? distinct with { Input = Probe(distinct.Input, large.Keys, filter, words) } : Probe(large.Input, large.Keys, filter, words);
        return new Placement(large with { Input = input }, target.Tasks, target.Partitioning);
    }

    // The job decides by the same comparison, with measured sizes.
    private bool IsBroadcastLikely(ExchangeNode small, ExchangeNode large)
    {
        var own = large.Input.OwnNodes().ToList();
        var readsShuffle = own.Exists(node => node is ExchangeNode { Keys: [_, ..] });
        if (Exchanges.Sizes.AlwaysShuffled || readsShuffle || own.OfType<ScanNode>().FirstOrDefault(s => s.IsSplit) is not { } scan)
            return false;
        var hashedBytes = Exchanges.Estimator.Bytes(small) + (TableSizes.HashedRowBytes * Exchanges.Estimator.Rows(small));
        return hashedBytes * large.Tasks <= Exchanges.Estimator.BytesRead(scan);
    }

    private static string WordOf(PlanColumn hash, int words) => $"CAST(({hash} >> 20) & {SqlText.Number(words - 1)} AS INTEGER)";

    private static string BitsOf(PlanColumn hash) => $"((1::UBIGINT << ({hash} >> 58)) | (1::UBIGINT << (({hash} >> 52) & 63)))";

    private Assignment HashOf(IReadOnlyList<HashKey> keys) =>
        new(Compiler.NewColumn("hash", "UBIGINT"), Compiler.FromText($"hash({string.Join(", ", keys.Select(key => key.Sql))})"));

    private ExchangeNode Build(Placement rows, IReadOnlyList<HashKey> keys, int words)
    {
        var hash = HashOf(keys);
        var hashed = rows.Then(own => new ProjectNode(own, [hash]));
        var word = Compiler.Define([Compiler.FromText(WordOf(hash.Column, words)) with { MaxDistinct = words }], areRowWise: false)[0];
        var bits = new Assignment(Compiler.NewColumn(Title, "UBIGINT"), Compiler.FromText($"bit_or({BitsOf(hash.Column)})"));
        var set = Exchanges.Gather(
            distributor.Aggregates.Place(new AggregateNode(hashed.Plan, [word], [bits]), hashed), "a Bloom filter needs all keys");
        return new ExchangeNode(set.Plan, 0, []) { IsShared = true };
    }

    private PlanNode Probe(PlanNode rows, IReadOnlyList<HashKey> keys, ExchangeNode filter, int words)
    {
        var (hash, word, bits) = (HashOf(keys), filter.Columns[0], filter.Columns[1]);
        var joined = new JoinNode(
            rows.Extend(hash), filter, JoinKind.Left, JoinMethod.Regular, [Compiler.FromText($"{WordOf(hash.Column, words)} = {word}")]);
        var passes =
            Compiler.FromText($"coalesce(({bits} >> ({hash.Column} >> 58)) & ({bits} >> (({hash.Column} >> 52) & 63)) & 1, 0) = 1");
        return joined.Where([passes]).Select(rows.Columns);
    }
}
