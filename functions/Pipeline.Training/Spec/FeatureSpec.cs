namespace Pipeline.Training;

/// <summary>One feature: a column of the dataset, or an expression over its columns.</summary>
/// <param name="Column">A column name or a row-level SQL expression, such as <c>hour(date)</c>.</param>
/// <param name="OneHot">The size of the one-hot encoding; values are integers from 0 to this number minus 1.
/// Null to use the value itself as a single input.</param>
public sealed record FeatureSpec(string Column, int? OneHot)
{
    private const int UsualCategories = 1_000;

    /// <summary>The strings that have their own input; all others, and nulls, share one more. Empty until the data has been read;
    /// null for numeric features.</summary>
    public IReadOnlyList<string>? Categories { get; init; }

    /// <summary>How many of the most frequent strings get their own input.</summary>
    public int MostCategories { get; init; } = UsualCategories;

    /// <summary>The number of network inputs that the feature occupies.</summary>
    public int Width => OneHot ?? (Categories?.Count + 1) ?? 1;

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "A column name or a row-level SQL expression.", required: true);
        public static readonly SpecField<int?> OneHot = Table.Integer("oneHot", 2, 10_000,
            "One-hot encoding: number of inputs. Values must be integers from 0 to this number minus 1.");
        public static readonly SpecField<int?> Categories = Table.Integer("categories", 1, 10_000,
            $"One-hot encoding of strings or numbers: how many of the most frequent values get their own input; the rest share one. Default for strings: {UsualCategories}.");
    }

    internal static FeatureSpec? Read(SpecReader reader)
    {
        var (column, oneHot, categories) = (reader.Read(Fields.Column), reader.Read(Fields.OneHot), reader.Read(Fields.Categories));
        if (oneHot is not null && categories is not null)
            reader.Fault("oneHot", "Values are either integers ('oneHot') or strings ('categories'). Remove one.");
        reader.End();
        return column is null ? null : new FeatureSpec(column, oneHot) { Categories = categories is null ? null : [], MostCategories = categories ?? UsualCategories };
    }
}
