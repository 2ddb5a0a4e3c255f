using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Binds USING SAMPLE and TABLESAMPLE. Each row gets a random number: a percentage is a filter on it, a count a top N.</summary>
internal static class SampleBinder
{
    public const string Reason = "it samples rows";

    /// <summary>Whether tasks can draw a sample. A seed, or an exact percentage, means the rows that one DuckDB draws.</summary>
    public static bool CanSplit(JsonObject sample) => sample["seed"]?.GetValue<long>() is null or -1
        && sample.Flag("is_percentage") != (sample.Text("method") == "Reservoir");

    /// <summary>The plan of a sample of some rows; their own if there is none.</summary>
    public static PlanNode Bind(ExpressionCompiler compiler, PlanNode rows, JsonObject? sample)
    {
        if (sample is null) return rows;
        var size = sample.Object("sample_size")!["value"]!.GetValue<double>();
        var key = RandomValues.NewKey(compiler);
        var keyed = rows.Extend(key);
        var sampled = sample.Flag("is_percentage")
            ? keyed.Where([compiler.FromText(string.Create(CultureInfo.InvariantCulture, $"({key.Column} < {size / 100:E16})"))])
            : new SortNode(keyed, [SortKey.By(key.Column)], $" LIMIT {SqlText.Number((long)size)}", (long)size);
        return sampled.Select(rows.Columns);
    }
}
