using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What follows the REFERENCES of a foreign key.</summary>
/// <param name="Schema">The other table's schema; null if none is written.</param>
/// <param name="Table">The other table.</param>
/// <param name="Columns">Its columns; none for its primary key.</param>
/// <param name="OnDelete">The clause by which deleting a row of it changes this table; null for none.</param>
/// <param name="OnUpdate">The same for changing its key.</param>
internal sealed record ForeignReference(string? Schema, string Table, IReadOnlyList<string> Columns, string? OnDelete, string? OnUpdate)
{
    private static readonly string[] s_actions = ["CASCADE", "SET NULL", "SET DEFAULT"];

    /// <summary>Null for other text, which an uploaded log may hold.</summary>
    public static ForeignReference? Of(ForeignKeyConstraint key)
    {
        try
        {
            var tokens = new SqlTokens(key.References);
            var name = tokens.QualifiedName();
            var columns = tokens.At("(") ? tokens.List(tokens.ColumnName) : [];
            var actions = key.References[tokens.Offset..];
            return new ForeignReference(name.Schema, name.Table, columns, Clause("ON DELETE"), Clause("ON UPDATE"));

            string? Clause(string change) => s_actions.Select(action => $"{change} {action}")
                .FirstOrDefault(clause => actions.Contains(clause, StringComparison.Ordinal));
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
