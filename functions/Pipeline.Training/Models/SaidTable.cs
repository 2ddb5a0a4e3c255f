using System.Globalization;
using DuckDB.NET.Data;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>What a model says of rows, as a table that stands beside theirs.</summary>
internal static class SaidTable
{
    /// <summary>The table's name.</summary>
    public const string Name = "said";

    /// <summary>The columns: the prediction, and of a model that tells classes apart how sure it is.</summary>
    /// <param name="document">The model.</param>
    /// <param name="name">What the column of predictions is called.</param>
    public static IReadOnlyList<ColumnSchema> Columns(ModelDocument document, string name) => document.Classifies()
        ? [new(name, document.Data.Label.IsText ? "VARCHAR" : "INTEGER"), new(name == ScoreSpec.UsualAs ? "probability" : $"{name}_probability", "DOUBLE")]
        : [new(name, "DOUBLE")];

    /// <summary>Makes the table, without rows.</summary>
    public static void Create(DuckDbSession session, IReadOnlyList<ColumnSchema> columns) =>
        session.Execute($"CREATE TABLE {Name} ({string.Join(", ", columns.Select(c => $"{SqlText.Name(c.Name)} {c.Type}"))})");

    /// <summary>Empties the table.</summary>
    public static void Clear(DuckDbSession session) => session.Execute($"TRUNCATE {Name}");

    /// <summary>Adds rows to the table.</summary>
    /// <param name="connection">A connection to where it is.</param>
    /// <param name="document">The model.</param>
    /// <param name="predictions">What it says.</param>
    /// <param name="used">For each row whether there is a prediction of it. Of others it says null.</param>
    public static void Add(DuckDBConnection connection, ModelDocument document, Predictions predictions, IReadOnlyList<bool> used)
    {
        var label = document.Data.Label;
        using var appender = connection.CreateAppender(Name);
        var sample = 0;
        foreach (var isUsed in used)
        {
            var row = appender.CreateRow();
            if (!isUsed || predictions.Chosen?[sample] < 0)
            {
                sample += isUsed ? 1 : 0;
                row.AppendNullValue();
                if (document.Classifies())
                    row.AppendNullValue();
            }
            else if (!document.Classifies())
            {
                row.AppendValue(predictions.QuantityOf(sample++));
            }
            else
            {
                var best = predictions.ClassOf(sample);
                var text = label.Classes[best];
                var probability = predictions.ShareOf(sample++, best);
                (label.IsText ? row.AppendValue(text) : row.AppendValue(int.Parse(text, CultureInfo.InvariantCulture)))
                    .AppendValue(double.IsNaN(probability) ? null : probability);
            }
            row.EndRow();
        }
    }
}
