namespace Pipeline.Sql;

/// <summary>One identifier of a <see cref="QualifiedName"/>.</summary>
/// <param name="Text">The identifier, without quotes.</param>
/// <param name="Start">Its offset in the statement.</param>
/// <param name="End">The offset after it.</param>
internal sealed record NamePart(string Text, int Start, int End);

/// <summary>Identifiers that are joined by dots, such as <c>pipeline.hr.staff</c>.</summary>
/// <param name="Parts">The identifiers.</param>
internal sealed record QualifiedName(IReadOnlyList<NamePart> Parts)
{
    public int Start => Parts[0].Start;

    public int End => Parts[^1].End;

    public IReadOnlyList<string> Texts => [.. Parts.Select(part => part.Text)];

    public string Table => Parts[^1].Text;

    /// <summary>The schema; null if none is written.</summary>
    public string? Schema => Parts.Count > 1 ? Parts[^2].Text : null;

    /// <summary>The dataset that it names where there is no search path.</summary>
    public string Dataset => SchemaNames.Join(Schema, Table);

    /// <summary>Whether it is a column that is qualified by the name of a table, with or without that table's schema.</summary>
    public bool IsColumnOf(QualifiedName table) =>
        Parts.Count > 1 && Texts.SkipLast(1).SequenceEqual(table.Texts.TakeLast(Parts.Count - 1), StringComparer.OrdinalIgnoreCase);
}

/// <summary>What a statement does with a table that it names.</summary>
internal enum TableRole
{
    /// <summary>It reads, changes or drops it.</summary>
    Existing,

    /// <summary>It creates it.</summary>
    Created,

    /// <summary>It is the name after RENAME TO.</summary>
    NewName,

    /// <summary>It is the name that SET SCHEMA gives, and spans that clause.</summary>
    NewSchema,
}

/// <summary>The name of a table in a statement.</summary>
/// <param name="Name">The name.</param>
/// <param name="Role">What the statement does with the table.</param>
internal sealed record TableReference(QualifiedName Name, TableRole Role = TableRole.Existing)
{
    /// <summary>Whether it could have an alias, but has none: columns are then qualified by the table's own name.</summary>
    public bool LacksAlias { get; init; }
}
