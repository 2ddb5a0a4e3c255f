using System.Globalization;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Turns a <see cref="HoldOutSpec"/> into a condition: the rows whose time, or whose group's hash, is above a quantile.</summary>
internal sealed class HoldOutPlanner(DatasetCatalog datasets, SampleSourceBuilder sources, SamplePreparer preparer)
{
    // The quantile of a larger table is estimated from this many row groups, and this many of their rows.
    private const int MaxRowGroups = 32;
    private const long MaxKeys = 100_000;

    /// <exception cref="SpecException">The column does not divide the rows.</exception>
    public async Task<string> PlanAsync(TrainingSpec spec, HoldOutSpec holdOut, CancellationToken ct)
    {
        var dataset = await datasets.OpenAsync(spec.Data.Dataset, ct);
        var key = await KeyOfAsync(holdOut, dataset.Table(SampleSource.Table), spec.Seed, ct);
        var keys = await ReadKeysAsync(dataset, spec.Data with { Image = null, Features = [new FeatureSpec(key, null) { Fill = 0 }] }, ct);
        keys.Sort();
        if (keys.Count == 0 || keys[0] == keys[^1])
            throw Invalid(holdOut, $"'{holdOut.Column}' has fewer than two values, so it cannot divide the rows. Choose another column.");
        var first = keys.Skip((int)((1 - holdOut.Fraction) * keys.Count)).First(value => value > keys[0]);
        return string.Create(CultureInfo.InvariantCulture, $"CAST({key} AS DOUBLE) >= CAST('{first:R}' AS DOUBLE)");
    }

    private static SpecException Invalid(HoldOutSpec holdOut, string message) => new($"/data/validation/{holdOut.By}", message);

    private async Task<string> KeyOfAsync(HoldOutSpec holdOut, TableSchema table, long seed, CancellationToken ct)
    {
        var term = SampleSourceBuilder.Term(holdOut.Column, table);
        var type = await sources.TypeAsync(holdOut.Column, table, ct) ?? throw Invalid(holdOut,
            $"'{holdOut.Column}' is no column or valid expression.{NearestName.Hint(holdOut.Column, table.Columns.Select(c => c.Name))}");
        // A double holds 52 bits exactly.
        if (holdOut.By == HoldOutSpec.Group) return $"(md5_number_lower(CAST({term} AS VARCHAR) || '/{SqlText.Number(seed)}') // 4096)";
        if (type == "DATE" || type.StartsWith("TIMESTAMP", StringComparison.Ordinal)) return $"epoch({term})";
        return SampleSourceBuilder.IsNumeric(type) ? term
            : throw Invalid(holdOut, $"'{holdOut.Column}' is {type}, not a date, a timestamp or a number. Cast it, or use strptime().");
    }

    private async Task<List<double>> ReadKeysAsync(Dataset dataset, DataSpec data, CancellationToken ct)
    {
        var columns = dataset.Table(SampleSource.Table).Columns;
        var source = await sources.BuildAsync(data, columns, dataset.PartitionColumns, data.Dataset, null, withLabel: false, ct);
        var all = TrainingPlanner.Files(dataset, source);
        var groups = all.Chunk(Math.Max(1, (all.Count + MaxRowGroups - 1) / MaxRowGroups)).Select(run => run[run.Length / 2]).ToList();
        var fraction = (double)MaxKeys / Math.Max(1, groups.Sum(group => group.Rows));
        var random = new SeededRandom(1);
        var keys = new List<double>();
        foreach (var group in groups)
        {
            await preparer.QueryAsync(source, group, rows =>
            {
                while (rows.Read())
                {
                    if (random.Fraction() < fraction && !rows.IsDBNull(0) && double.IsFinite(rows.GetDouble(0)))
                        keys.Add(rows.GetDouble(0));
                }

                return keys.Count;
            }, ct);
        }

        return keys;
    }
}
