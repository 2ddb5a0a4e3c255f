namespace Pipeline.Sql;

/// <summary>The kinds of object that share the names of tables.</summary>
internal enum RelationKind
{
    Table,
    View,
    MaterializedView,
    Source,
    Sink,
}

/// <summary>Names those kinds.</summary>
internal static class RelationKinds
{
    /// <summary>The kind as SQL writes it.</summary>
    public static string Keywords(this RelationKind kind) =>
        kind == RelationKind.MaterializedView ? "MATERIALIZED VIEW" : kind.ToString().ToUpperInvariant();

    /// <summary>The kind as messages and the API write it.</summary>
    public static string Noun(this RelationKind kind) => kind.Keywords().ToLowerInvariant();
}
