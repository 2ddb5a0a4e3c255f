namespace Pipeline.Storage;

/// <summary>How the table of a text file is written: its dialect, and what its columns are.</summary>
/// <param name="Dialect">The dialect.</param>
/// <param name="Columns">The columns that have a name or values.</param>
/// <param name="Mark">What stands before fractions; null where there are none, or each column tells.</param>
/// <param name="Order">What comes first in dates; null where they do not tell.</param>
internal sealed record TextLayout(TextDialect Dialect, IReadOnlyList<TextLayout.Column> Columns, DecimalMark? Mark, DateOrder? Order)
{
    private const int MostColumns = 10_000;

    /// <summary>A column.</summary>
    /// <param name="Index">Its place in the file.</param>
    /// <param name="Name">Its name, which no other has.</param>
    /// <param name="Form">How its values are read.</param>
    internal sealed record Column(int Index, string Name, TextForm Form)
    {
        /// <summary>The value that makes a text of it, where those before were numbers or dates.</summary>
        public string? Odd { get; init; }

        /// <summary>The first date with a two-digit year; null if there is none.</summary>
        public string? ShortYear { get; init; }
    }

    /// <summary>Settles how a table is read, once its values have been looked at.</summary>
    /// <param name="seen">What the values of each column can be.</param>
    /// <param name="dialect">The dialect.</param>
    /// <param name="options">What the file does not say.</param>
    /// <exception cref="FormatException">It can be read in two ways.</exception>
    public static TextLayout Settle(IReadOnlyList<TextColumn> seen, TextDialect dialect, TextOptions options)
    {
        if (seen.Count > MostColumns) throw new FormatException($"It has {seen.Count} columns; the maximum is {MostColumns}.");
        // Where commas separate values, they do not stand before fractions.
        var mark = options.Decimal ?? Agreed(seen.Select(c => c.Mark)) ?? (dialect.Separator == ',' && !seen.Any(c => c.Mark is not null) ? DecimalMark.Point : null);
        var order = options.DateOrder ?? Agreed(seen.Select(c => c.Order));
        var (columns, names) = (new List<Column>(), new HashSet<string>(StringComparer.OrdinalIgnoreCase));
        foreach (var (i, column) in seen.Index())
        {
            if (dialect.Names[i] is null && !column.HasValues) continue;
            var name = dialect.Names[i] ?? $"column{i + 1}";
            for (var number = 2; !names.Add(name); number++) name = $"{dialect.Names[i] ?? $"column{i + 1}"}_{number}";
            try
            {
                var form = options.TypeOf(name) is { } type ? column.Settle(type, mark, order) : column.Settle(mark, order);
                columns.Add(new Column(i, name, form) { Odd = column.Odd, ShortYear = column.ShortYear });
            }
            catch (FormatException e)
            {
                throw new FormatException($"Column '{name}': {e.Message}", e);
            }
        }

        if (options.Types.FirstOrDefault(t => !names.Contains(t.Key)) is { Key: not null } unknown)
            throw new FormatException($"There is no column '{unknown.Key}' to convert to {unknown.Value}.{NearestName.Hint(unknown.Key, names)}");
        return new TextLayout(dialect, columns, mark, order);
    }

    private static T? Agreed<T>(IEnumerable<T?> told) where T : struct => told.OfType<T>().Distinct().ToList() is [var one] ? one : null;
}
