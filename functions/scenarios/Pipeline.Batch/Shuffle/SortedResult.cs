using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Has all tasks sort a result. Those that make its rows cut them into pieces of their order; those of one more stage each sort a range of it,
/// with what all tasks have there. The files of the result follow each other.</summary>
public sealed class SortedResult(ShuffleStore shuffles)
{
    private const int ParallelFetches = 8;
    private const string Rows = SplitNames.Prefix + "rows";

    /// <summary>A task's rows, with the number of their piece as the last column.</summary>
    /// <param name="block">The block that they are partials of.</param>
    /// <param name="sql">Its rows.</param>
    /// <param name="pieces">How many pieces there are.</param>
    /// <param name="pass">Only those pieces whose number leaves this one when divided by <paramref name="passes"/>.</param>
    /// <param name="passes">In how many passes the rows are cut.</param>
    internal static string Cut(ScanBlock block, string sql, int pieces, int pass, int passes)
    {
        var columns = string.Join(", ", block.Columns.Select(c => SqlText.Name(c.Name)));
        var cut = $"SELECT {columns}, ntile({SqlText.Number(pieces)}) OVER (ORDER BY {block.Place}) - 1 AS {SplitNames.PartitionNumber} FROM (\n{sql}\n) AS {Rows}({columns})";
        return passes == 1 ? cut : $"SELECT * FROM ({cut}) WHERE {SplitNames.PartitionNumber} % {SqlText.Number(passes)} = {SqlText.Number(pass)}";
    }

    /// <summary>Adds to pieces where they begin.</summary>
    internal static async Task<IReadOnlyList<WrittenFile>> PlaceAsync(DuckDbSession session, ScanBlock block, IReadOnlyList<WrittenFile> pieces, CancellationToken cancellationToken)
    {
        if (pieces.Count == 0)
            return [];
        session.ShowPartials(block, [.. pieces.Select(p => p.Path)]);
        var first = await session.RunAsync(
            $"SELECT {SplitNames.Order}, left(hex(min({block.Place})), {SqlText.Number(SortCut.MostDigits)}) FROM {block.Name} GROUP BY {SplitNames.Order}",
            reader =>
            {
                var places = new Dictionary<int, string>();
                while (reader.Read())
                    places[Convert.ToInt32(reader.GetValue(0), CultureInfo.InvariantCulture)] = reader.GetString(1);
                return places;
            }, cancellationToken);
        return [.. pieces.Select((p, i) => p with { Partition = new Dictionary<string, string?>(p.Partition) { [SplitNames.First] = first[i] } })];
    }

    /// <summary>The rows of the result as a table, which keeps their order.</summary>
    internal static DerivedTable RowsOf(BatchPlan plan) => new(Rows, $"SELECT {SplitNames.Select(plan.ResultColumns)} FROM {Rows}", [.. plan.ResultColumns.Select((c, i) => c with { Name = SplitNames.Column(i) })], []);

    /// <summary>Adds the rows of a task's range to its session, or a part of them.</summary>
    /// <exception cref="LostShuffleException">A task's pieces are missing or damaged.</exception>
    internal async Task AddRangeAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, TaskPart part, CancellationToken cancellationToken)
    {
        var all = await ReadAsync(plan, task, cancellationToken);
        var range = plan.Stages[task.Stage].Ranges![task.Index].Of(all, part);
        var read = new List<(SortCut First, ShuffleSegment Piece, string File)>();
        foreach (var (dealer, pieces) in all.Index())
        {
            foreach (var (i, piece) in pieces.Index())
            {
                var first = new SortCut(piece.First, dealer, piece.Number);
                if (range.Overlaps(first, pieces.ElementAtOrDefault(i + 1)?.First))
                    read.Add((first, piece, input.Folder.File($"{dealer}-{piece.Number}.parquet")));
            }
        }

        await Parallel.ForEachAsync(read, new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = cancellationToken }, async (piece, token) =>
        {
            await shuffles.FetchAsync(piece.Piece, piece.File, token);
            input.Count(piece.Piece);
        });
        var block = plan.BlockOf(task.Stage - 1);
        string[] conditions = [.. Condition(range.From, ">", ">="), .. Condition(range.To, "<", "<")];
        input.Session.AddPartials(block, [.. read.Select(r => r.File)], conditions.Length == 0 ? null : string.Join(" AND ", conditions));

        // Rows of the cut's own place belong to it from its task and piece on.
        IEnumerable<string> Condition(SortCut? cut, string beyond, string at)
        {
            if (cut is not null)
            {
                var place = $"from_hex({SqlText.Literal(cut.Place)})";
                yield return $"({block.Place} {beyond} {place} OR ({block.Place} = {place} AND {SplitNames.Order} {at} {SqlText.Number(read.Count(r => r.First.IsMadeBefore(cut)))}))";
            }
        }
    }

    /// <summary>The pieces that each task of the stage before has cut its rows into, in their order.</summary>
    /// <exception cref="LostShuffleException">Those of a task are missing or damaged.</exception>
    internal async Task<IReadOnlyList<IReadOnlyList<ShuffleSegment>>> ReadAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken)
    {
        var pieces = new IReadOnlyList<ShuffleSegment>[plan.Stages[stage.Stage - 1].TaskCount];
        await Parallel.ForAsync(0, pieces.Length, new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = cancellationToken }, async (i, token) =>
            pieces[i] = [.. (await shuffles.ReadIndexAsync(plan.TaskOf(stage.JobId, stage.Run, stage.Stage - 1, i), token)).OrderBy(s => s.Number)]);
        return pieces;
    }
}
