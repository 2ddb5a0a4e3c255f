using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Writes the cells of a column as DuckDB's cast to its type reads them: 1.234,50 as 1234.50, NA as null. It counts each change of a
/// value in the report.
/// </summary>
internal abstract class CellSpeller(CellColumn column, ReadContext context)
{
    protected CellColumn Column => column;

    protected ReadContext Context => context;

    /// <summary>The speller for a column: for its own type, unless it must have another.</summary>
    public static CellSpeller For(CellColumn column, ReadContext context) =>
        For(DuckDbType.Parse(column.IsStrict ? column.Wanted!.Type : column.Form.SqlType), column, context);

    /// <summary>Spells a cell.</summary>
    /// <param name="cell">The cell.</param>
    /// <param name="spelled">What is cast; null for null.</param>
    /// <returns>False if it is no value of the type.</returns>
    public virtual bool TrySpell(Cell cell, out string? spelled)
    {
        spelled = null;
        var value = cell.Text.Trim();
        if (!TextValues.IsNothing(value)) return (spelled = Spell(cell.Kind, value)) is not null;
        if (!value.IsEmpty || cell.Kind == CellKind.String) Count(CellChange.NullMarker);
        return true;
    }

    /// <summary>The speller for a type, which is the column's or that of a value nested in it.</summary>
    protected static CellSpeller For(DuckDbType type, CellColumn column, ReadContext context) => type switch
    {
        { Name: "VARCHAR" or "ENUM" } => new StringSpeller(column, context),
        { Name: "BLOB" } => new BlobSpeller(column, context),
        { Name: "JSON" } => new JsonSpeller(column, context),
        { Name: "LIST" or "ARRAY" or "STRUCT" or "MAP" } => new NestedSpeller(type, column, context),
        { IsNumber: true } => new NumberSpeller(type, column, context),
        { IsDateOrTimestamp: true } => new TimestampSpeller(column, context),
        _ => new OtherSpeller(type, column, context),
    };

    /// <summary>Spells a cell that is not null.</summary>
    /// <returns>Null if it is no value of the type.</returns>
    protected abstract string? Spell(CellKind kind, ReadOnlySpan<char> value);

    protected void Count(CellChange change) => context.Report.Count(change, column.Name);
}

/// <summary>Spells booleans, times, intervals and the like, which DuckDB reads as they are.</summary>
internal sealed class OtherSpeller(DuckDbType type, CellColumn column, ReadContext context) : CellSpeller(column, context)
{
    protected override string? Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        if (kind == CellKind.String && type.Name == "BOOLEAN" && !Column.IsStrict) Count(CellChange.TypedString);
        return kind == CellKind.Nested ? null : value.ToString();
    }
}
