using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Reports the definitions that name a person. They are not changed: a filter or a check may be what keeps her out.</summary>
internal static class SubjectDefinitions
{
    private const string Until = "until you change it, because it is in use";

    /// <summary>Those of a table or a materialized view.</summary>
    public static IEnumerable<SubjectRest> Of(DeltaSnapshot table, DataSubject subject)
    {
        var definition = TableDefinition.Of(table);
        List<(string Part, string? Text)> parts = [("the query", ViewState.Of(table)?.Query), ("the comment", definition.Comment)];
        parts.Add(("the query", StreamingViews.Of(table)?.Query));
        parts.AddRange(ViewState.Of(table)?.Checks?.Select(check => ("a check", (string?)check)) ?? []);
        parts.AddRange(definition.Constraints.Checks.Select(check => ($"the constraint '{check.Name}'", (string?)check.ToSql())));
        foreach (var column in definition.Columns)
        {
            parts.Add(("a column name", column.Name));
            parts.Add(($"the default of column '{column.Name}'", column.Default));
            parts.Add(($"the comment on column '{column.Name}'", column.Comment));
        }

        return Report(parts, $"dataset '{table.Dataset}'", subject);
    }

    /// <summary>Those of a plain view.</summary>
    public static IEnumerable<SubjectRest> Of(string name, ViewDefinition view, DataSubject subject)
    {
        List<(string Part, string? Text)> parts = [("the query", view.Query), ("the comment", view.Comment)];
        if (view.Stream is { } stream) parts.Add(("the options", WithOptions.ToSql(stream.ReadOptions())));
        parts.AddRange(view.ColumnComments?.Select(comment => ($"the comment on column '{comment.Key}'", (string?)comment.Value)) ?? []);
        return Report(parts, $"view '{name}'", subject);
    }

    /// <summary>That of a schema.</summary>
    public static IEnumerable<SubjectRest> Of(StoredSchema schema, DataSubject subject) =>
        Report([("the comment", schema.Comment)], $"schema '{schema.Name}'", subject);

    private static IEnumerable<SubjectRest> Report(List<(string Part, string? Text)> parts, string owner, DataSubject subject) => parts
        .Where(part => part.Text is not null && SubjectText.Names(part.Text, subject))
        .Select(part => new SubjectRest($"{part.Part} of {owner}", Until));
}
