namespace Pipeline.Storage;

/// <summary>Somebody whose data is looked for: by a value, and by the names of the columns that have it.</summary>
/// <param name="Keys">The columns with their values; a row that has one of them is about this person.</param>
public sealed record DataSubject(IReadOnlyList<SubjectKey> Keys)
{
    /// <summary>What stands in texts in the place of a value.</summary>
    internal const string Blank = "[erased]";

    /// <summary>The job that asks: what it keeps itself is not searched. Null for none.</summary>
    public string? AskedBy { get; init; }

    /// <summary>A text without the values, also where they stand as names of folders.</summary>
    public string Redact(string text) => Keys.SelectMany(key => SubjectText.Spellings(key.Value)).Distinct()
        .Aggregate(text, (rest, value) => SubjectText.Replace(rest, value, Blank));
}

/// <summary>A column and the value that it has for somebody.</summary>
/// <param name="Column">The column's name, without regard to case; that of a field within a column has a dot: <c>customer.email</c>.</param>
/// <param name="Value">The value as text: a text, a number, a date (<c>2026-01-31</c>), a time or a UUID.</param>
public sealed record SubjectKey(string Column, string Value);
