using System.Globalization;
using System.Runtime.CompilerServices;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A condition on the rows of a result.</summary>
/// <param name="Text">The condition, in SQL.</param>
internal sealed record AlertCondition(string Text)
{
    private const string Number = "pipeline row number";

    /// <summary>Why this is no condition on rows with these columns; null where it is one.</summary>
    public async Task<string?> FaultAsync(IReadOnlyList<ColumnSchema> columns, CancellationToken cancellationToken)
    {
        var stored = ParquetCarrier.WithStoredNames(columns);
        try
        {
            await ConditionSql.CheckAsync(Text, stored, cancellationToken);
            return null;
        }
        catch (SqlException e)
        {
            return $"Must be a valid condition on the columns {string.Join(", ", stored.Select(c => c.Name))}: {e.Message}";
        }
    }

    /// <summary>The new rows of an output that meet it, by their numbers, each as a JSON array. Only the last page is not full.</summary>
    public async IAsyncEnumerable<List<(long Number, string Row)>> MatchesAsync(
        StreamOutputReader reader, StreamOutput output, int pageRows, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var opened = reader.Open(output);
        var name = SqlText.Name(Number);
        ColumnSchema[] columns = [.. output.Columns, new(Number, "BIGINT")];
        for (long first = output.Deleted; first < output.Rows;)
        {
            var offset = SqlText.Number(first);
            var rest = $"SELECT *, row_number() OVER () - 1 + {offset} AS {name} FROM (FROM output OFFSET {offset})";
            var found = await opened.ReadRowsAsync($"SELECT * FROM ({rest}) WHERE ({Text}\n)", columns, pageRows, cancellationToken);
            if (found.Rows.Count > 0) yield return [.. found.Rows.Select(row => (NumberOf(row), row))];
            first = found.Truncated ? NumberOf(found.Rows[^1]) + 1 : output.Rows;
        }
    }

    private static long NumberOf(string row) => long.Parse(row.AsSpan(row.LastIndexOf(',') + 1).TrimEnd(']'), CultureInfo.InvariantCulture);
}
