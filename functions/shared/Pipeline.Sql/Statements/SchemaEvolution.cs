namespace Pipeline.Sql;

/// <summary>What <c>MERGE WITH SCHEMA EVOLUTION</c> does to its target and its clauses.</summary>
internal static class SchemaEvolution
{
    /// <summary>The statement with the source's columns in place of each <c>*</c>. Other columns stay as they are, or are null.</summary>
    public static MergeStatement WithoutStars(MergeStatement merge, IReadOnlyList<ColumnSchema> source)
    {
        List<(string?, SqlFragment)> all = [.. source.Select(column =>
            ((string?)column.Name, new SqlFragment($"{SqlText.Name(merge.Source!.Alias)}.{SqlText.Name(column.Name)}", 0)))];
        return merge with { Clauses = [.. merge.Clauses.Select(clause => clause with { Values = clause.Values ?? all })] };
    }

    /// <summary>The columns that the target gains, and those that it widens. Only columns of the source that are assigned count.</summary>
    /// <param name="merge">The statement, <see cref="WithoutStars"/>.</param>
    /// <param name="source">The source's columns.</param>
    /// <param name="target">The table.</param>
    public static List<ColumnSchema> Changes(MergeStatement merge, IReadOnlyList<ColumnSchema> source, StatementTarget target)
    {
        var assigned = merge.Clauses.SelectMany(clause => clause.Values!).Select(value => value.Column).OfType<string>()
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var changes = new List<ColumnSchema>();
        foreach (var column in source.Where(column => assigned.Contains(column.Name)))
        {
            if (target.Schema.Columns.FirstOrDefault(own => SqlNames.Same(own.Name, column.Name)) is not { } old)
                changes.Add(column);
            else if (CommonType.Of(old.Type, column.Type) is { } type && type != old.Type
                && !target.Schema.PartitionColumns.Contains(old.Name))
                changes.Add(old with { Type = type });
        }

        return changes;
    }
}
