namespace Pipeline.Sql;

/// <summary>A query for totals over people, taken apart: what it groups by, and what it adds up.</summary>
/// <param name="Table">The one table that it reads.</param>
/// <param name="Member">The column that says whose row it is.</param>
/// <param name="Condition">Which rows count, as SQL; null for all.</param>
/// <param name="Columns">The columns of the result, in its order.</param>
internal sealed record MemberQuery(string Table, string Member, string? Condition, IReadOnlyList<MemberColumn> Columns)
{
    /// <summary>What it groups by.</summary>
    public IEnumerable<MemberColumn> Groups => Columns.Where(c => c.Kind == MemberColumnKind.Group);

    /// <summary>What it adds up.</summary>
    public IEnumerable<MemberColumn> Totals => Columns.Where(c => c.Kind != MemberColumnKind.Group);
}

/// <summary>A column of the result of such a query.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its SQL type.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Sql">The expression that is grouped by or added up; null for what counts rows or members.</param>
internal sealed record MemberColumn(string Name, string Type, MemberColumnKind Kind, string? Sql);

/// <summary>What a column of totals over people is.</summary>
internal enum MemberColumnKind
{
    /// <summary>It is grouped by.</summary>
    Group,

    /// <summary>How many members there are: <c>count(DISTINCT member)</c>.</summary>
    Members,

    /// <summary>How many rows: <c>count(*)</c>.</summary>
    Rows,

    /// <summary>How many values: <c>count(x)</c>.</summary>
    Values,

    /// <summary><c>sum(x)</c>.</summary>
    Sum,

    /// <summary><c>avg(x)</c>.</summary>
    Average,
}
