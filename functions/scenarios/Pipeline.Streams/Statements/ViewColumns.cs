using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>How the columns of a live view may change, given that its table has rows with the earlier ones.</summary>
internal static class ViewColumns
{
    /// <summary>As in PostgreSQL, a replaced view can only gain columns.</summary>
    /// <exception cref="SpecException">It has lost or changed one.</exception>
    public static void EnsureKept(StreamPart? stored, List<ColumnSchema> columns)
    {
        if (stored?.Kind == StreamPartKind.View && !stored.Columns.SequenceEqual(columns.Take(stored.Columns.Count))) throw Changed(stored);
    }

    /// <summary>Whether a change of a view's input widens the types of its columns.</summary>
    /// <exception cref="SpecException">It changes them in another way, or a further stream has stored their values.</exception>
    public static bool AreWidened(string view, List<ColumnSchema> columns, IReadOnlyDictionary<string, ViewDefinition> parts)
    {
        var stored = parts[view].Stream!;
        if (stored.Kind != StreamPartKind.View || stored.Columns.SequenceEqual(columns)) return false;
        if (stored.Columns.Count != columns.Count || !stored.Columns.Zip(columns).All(pair => Holds(pair.Second, pair.First)))
            throw Changed(stored);
        foreach (var (reader, definition) in parts)
        {
            var read = definition.Stream!.ViewInputs?.FirstOrDefault(input => input.View == view)?.Columns ?? [];
            if (read.Except(ParquetCarrier.WithStoredNames(columns)).FirstOrDefault() is { } column)
                throw new SpecException("", $"'{reader}' has its column {column.Name} as {column.Type}. Drop that reader first.");
        }

        return true;
    }

    private static bool Holds(ColumnSchema wider, ColumnSchema before) => wider.Name == before.Name
        && (CommonType.Of(before.Type, wider.Type) == wider.Type || (wider.Type == "DOUBLE" && DuckDbType.Parse(before.Type).IsInteger));

    private static SpecException Changed(StreamPart stored) =>
        new("", $"Its columns are {string.Join(", ", stored.Columns.Select(c => $"{c.Name} {c.Type}"))}. A source can widen them, and a "
            + "new query of the view can change them by adding columns at the end. Otherwise, drop the view and create it again.");
}
