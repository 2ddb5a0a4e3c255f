namespace Pipeline.Sql;

/// <summary>
/// Writes a row that has the types of some columns. Its values are constructed, because no cast gives the type of a tuple such as
/// <c>(1, 'a')</c>, or that of a bare NULL.
/// </summary>
internal static class SampleRow
{
    public static string Sql(IReadOnlyList<PlanColumn> columns) =>
        $"(SELECT {SqlWriter.List(columns.Select(column => $"{ValueOf(column)} AS {column}"))})";

    private static string ValueOf(PlanColumn column) => column.IsUntypedNull ? "NULL" : ValueOf(DuckDbType.Parse(column.Type));

    private static string ValueOf(DuckDbType type) => type.Name switch
    {
        "LIST" => $"[{ValueOf(type.Children[0].Type)}]",
        "STRUCT" when type.Children.Any(child => string.IsNullOrEmpty(child.Field)) =>
            $"row({string.Join(", ", type.Children.Select(child => ValueOf(child.Type)))})",
        "STRUCT" => $"{{{string.Join(", ", type.Children.Select(child => $"{SqlText.Name(child.Field!)}: {ValueOf(child.Type)}"))}}}",
        _ => $"CAST(NULL AS {type.Text})",
    };
}
