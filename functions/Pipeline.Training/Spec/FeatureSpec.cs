namespace Pipeline.Training;

/// <summary>One feature: a column of the dataset, or an expression over its columns.</summary>
/// <param name="Column">A column's name, or a SQL expression of one row, for instance <c>hour(date)</c>.</param>
/// <param name="OneHot">How many inputs it becomes, of which the value's own is one and the others are zero: values are whole numbers
/// from 0 below this. Null for one input, the value itself.</param>
public sealed record FeatureSpec(string Column, int? OneHot)
{
    private const int UsualCategories = 1_000;

    /// <summary>The texts that have an input of their own; all others, and missing ones, share one more. Empty until the data is known; null where
    /// the feature is a number.</summary>
    public IReadOnlyList<string>? Categories { get; init; }

    /// <summary>How many of the texts, the most frequent ones, get an input of their own.</summary>
    public int MostCategories { get; init; } = UsualCategories;

    /// <summary>How many inputs of the network it fills.</summary>
    public int Width => OneHot ?? (Categories?.Count + 1) ?? 1;

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "A column's name, or a SQL expression of one row.", required: true);
        public static readonly SpecField<int?> OneHot = Table.Integer("oneHot", 2, 10_000, "One-hot encoding: number of inputs. Values are whole numbers from 0 and below this.");
        public static readonly SpecField<int?> Categories = Table.Integer("categories", 1, 10_000,
            $"One-hot encoding of texts, which may be numbers: how many of the most frequent values get an input; the others share one. By default {UsualCategories} for columns of texts.");
    }

    internal static FeatureSpec? Read(SpecReader reader)
    {
        var (column, oneHot, categories) = (reader.Read(Fields.Column), reader.Read(Fields.OneHot), reader.Read(Fields.Categories));
        if (oneHot is not null && categories is not null)
            reader.Fault("oneHot", "Values are either whole numbers ('oneHot') or texts ('categories'). Remove one.");
        reader.End();
        return column is null ? null : new FeatureSpec(column, oneHot) { Categories = categories is null ? null : [], MostCategories = categories ?? UsualCategories };
    }
}
