using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>One feature: a column of the dataset, or an expression over its columns.</summary>
/// <param name="Column">A column name or a row-level SQL expression, such as <c>hour(date)</c>.</param>
/// <param name="OneHot">The size of the one-hot encoding; values are integers from 0 to this number minus 1.
/// Null to use the value itself as a single input.</param>
public sealed record FeatureSpec(string Column, int? OneHot)
{
    internal const int UsualCategories = 1_000;

    /// <summary>The strings that have their own input; all others, and nulls, share one more. Empty until the data has been read;
    /// null for numeric features.</summary>
    public IReadOnlyList<string>? Categories { get; init; }

    /// <summary>How many of the most frequent strings get their own input.</summary>
    public int MostCategories { get; init; } = UsualCategories;

    /// <summary>The number of network inputs that the feature occupies.</summary>
    public int Width => this switch
    {
        { Text: { } vocabulary } => Math.Max(vocabulary.Count, 1),
        { Embedding: > 0 } => 1,
        { HasMissing: true } => 2,
        _ => OneHot ?? (Categories?.Count + 1) ?? 1,
    };

    /// <summary>The size of the vector that is learnt for each category; 0 until the data has decided; null for one-hot encoding.</summary>
    public int? Embedding { get; init; }

    /// <summary>What replaces a missing number: the mean of the training samples. Null if missing values are refused.</summary>
    public double? Fill { get; init; }

    /// <summary>The least value of a numeric feature in the training samples; null if unknown.</summary>
    [JsonInclude]
    internal double? Min { get; init; }

    /// <summary>The greatest value of a numeric feature in the training samples; null if unknown.</summary>
    [JsonInclude]
    internal double? Max { get; init; }

    /// <summary>
    /// Whether it never extrapolates, as the default features of a date: a number is clipped to its range, and an unknown category counts
    /// as the mean of the known ones.
    /// </summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Clips { get; init; }

    /// <summary>Whether the model has learnt what it means that this number is missing: by a second input, or in its trees.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasMissing { get; init; }

    /// <summary>Whether the strings are used as text if they look like it. Prepared samples then include them.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool MayBeText { get; init; }

    /// <summary>The terms of a text feature, which has no categories; empty until the data has been read. Otherwise null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Vocabulary? Text { get; init; }

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "A column name or a row-level SQL expression.", required: true);
        public static readonly SpecField<int?> OneHot = Table.Integer("oneHot", 2, 10_000,
            "One-hot encoding: number of inputs. Values must be integers from 0 to this number minus 1.");
        public static readonly SpecField<int?> Categories = Table.Integer("categories", 1, 10_000,
            $"One-hot encoding of strings or numbers: how many of the most frequent values get their own input; the rest share one. Default for strings: {UsualCategories}.");
        public static readonly SpecField<int?> Embedding = Table.Integer("embedding", 1, 1_000,
            "Learns a vector of this size for each category, instead of one-hot encoding. Default for strings with many values.");
    }

    internal static FeatureSpec? Read(SpecReader reader)
    {
        var (column, oneHot, categories) = (reader.Read(Fields.Column), reader.Read(Fields.OneHot), reader.Read(Fields.Categories));
        if (oneHot is not null && categories is not null)
            reader.Fault("oneHot", "Values are either integers ('oneHot') or strings ('categories'). Remove one.");
        var embedding = reader.Read(Fields.Embedding);
        if (oneHot is not null && embedding is not null)
            reader.Fault("embedding", "Set either 'oneHot' or 'embedding', not both.");
        reader.End();
        return column is null ? null : new FeatureSpec(column, oneHot)
        {
            Categories = (categories ?? embedding) is null ? null : [],
            MostCategories = categories ?? UsualCategories,
            Embedding = embedding,
        };
    }
}
