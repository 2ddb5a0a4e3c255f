using System.Globalization;

namespace Pipeline.Sql;

/// <summary>
/// MERGE, UPDATE or DELETE lowered to the SELECT of its change set: a row for each row that changes, ordered by
/// <see cref="MetadataColumns.RowId"/>, with inserts last. It is planned and distributed like any other query.
/// </summary>
/// <param name="Sql">The SELECT. Its columns are the row id (null for an insert), <see cref="Action"/> and the new values.</param>
/// <param name="Updated">The columns that updates have values for. The others stay as they are.</param>
internal sealed record ChangeQuery(string Sql, IReadOnlyList<string> Updated)
{
    /// <summary>The column with a row's <see cref="RowAction"/>.</summary>
    public const string Action = "$action";

    /// <summary>The name of a MERGE's source in generated SQL.</summary>
    public const string Source = "\"$source\"";

    /// <summary>Lowers a statement.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="target">The table.</param>
    /// <param name="types">The types of its values; null if they are those of their columns.</param>
    /// <exception cref="SqlException">It names columns that the target lacks.</exception>
    public static ChangeQuery Of(MergeStatement statement, StatementTarget target, ValueTypes? types = null)
    {
        var alias = SqlText.Name(statement.Alias);
        var clauses = statement.Clauses.Select(clause => (Clause: clause, Values: ValuesOf(clause, statement, target))).ToList();
        var updated = clauses.Where(c => c.Clause.Action == RowAction.Update).SelectMany(c => c.Values.Keys).ToHashSet();
        var inserts = clauses.Exists(c => c.Clause.Action == RowAction.Insert);
        var returns = statement.Returning is not null;
        var columns = target.Schema.Columns.Where(column => inserts || returns || updated.Contains(column.Name)).ToList();
        var selects = clauses.GroupBy(c => c.Clause.Match).Select(side =>
        {
            var conditions = side.Select(c => c.Clause.Condition).ToList();
            var action = First(conditions, [.. side.Select(c => SqlText.Number((int)c.Clause.Action))]);
            var rowId = side.Key == MergeMatch.SourceOnly ? "CAST(NULL AS BIGINT)" : $"{alias}.{SqlText.Name(MetadataColumns.RowId)}";
            var values = columns.Select(column =>
                $", {First(conditions, [.. side.Select(c => ValueOf(c.Clause, c.Values, column))])} AS {SqlText.Name(column.Name)}");
            var where = side.Any(c => c.Clause.Action == RowAction.None) ? $" WHERE {Guarded(side.Select(c => c.Clause))} > 0"
                : conditions.Contains(null) ? "" : $" WHERE ({string.Join(") OR (", conditions)})";
            return $"SELECT {rowId} AS {SqlText.Name(MetadataColumns.RowId)}, {action} AS {SqlText.Name(Action)}{string.Concat(values)}"
                + $"\nFROM {From(statement, target, side.Key)}{where}";
        });
        var order = target.Schema.PartitionColumns.Where(_ => inserts).Prepend(MetadataColumns.RowId).Select(SqlText.Name);
        return new ChangeQuery(
            $"{Ctes(statement)}\nSELECT * FROM ({string.Join("\nUNION ALL ", selects)}) ORDER BY {string.Join(", ", order)}",
            [.. columns.Select(column => column.Name).Where(updated.Contains)]);

        string ValueOf(MergeClause clause, Dictionary<string, string> values, ColumnSchema column) => clause.Action switch
        {
            RowAction.Insert => Matchable(Cast(clause, values.GetValueOrDefault(column.Name), column), column, statement, target),
            RowAction.Update when values.TryGetValue(column.Name, out var value) => Cast(clause, value, column),
            RowAction.Update when updated.Contains(column.Name) => target.Cast($"{alias}.{SqlText.Name(column.Name)}", null, column),
            _ when returns => $"{alias}.{SqlText.Name(column.Name)}",
            _ => $"CAST(NULL AS {column.Type})",
        };

        string Cast(MergeClause clause, string? value, ColumnSchema column) =>
            target.Cast(value, value is null ? null : types?.Of(clause.Match, value), column);
    }

    /// <summary>The SQL of the values that a clause writes, by column.</summary>
    /// <exception cref="SqlException">It names columns that the target lacks.</exception>
    public static Dictionary<string, string> ValuesOf(MergeClause clause, MergeStatement statement, StatementTarget target)
    {
        var source = SqlText.Name(statement.Source?.Alias ?? "");
        if (clause.Values is null)
            return target.Assign([.. target.Schema.Columns.Select(c => ((string?)c.Name, $"{source}.{SqlText.Name(c.Name)}"))]);
        var assigned = target.Assign([.. clause.Values.Select(value => (value.Column, SqlOf(value.Value)))]);
        return assigned.ToDictionary(
            value => value.Key, value => value.Value == DefaultValues.Keyword ? target.DefaultOf(target.Column(value.Key)) : value.Value);

        static string SqlOf(SqlFragment value) => SqlNames.Same(value.Text, DefaultValues.Keyword) ? DefaultValues.Keyword : $"({value})";
    }

    /// <summary>The WITH clause of the statement's queries, which names a MERGE's source <see cref="Source"/>.</summary>
    public static string Ctes(MergeStatement statement) => statement.Source is { } merged
        ? $"{(statement.With is { } with ? $"{with}," : "WITH")} {Source} AS (SELECT * FROM {merged.Relation})" : $"{statement.With}";

    /// <summary>The SELECT of the rows that an INSERT appends, with the target's columns and types.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="target">The table.</param>
    /// <param name="rows">The statement's rows.</param>
    /// <exception cref="SqlException">They do not fit the target's.</exception>
    public static string Of(InsertStatement statement, StatementTarget target, InsertedRows rows)
    {
        var names = rows.Columns.Select(column => column.Name).ToList();
        var columns = statement.ByName ? names : statement.Columns;
        if (columns is not null && columns.Count != names.Count)
            throw new SqlException(SqlErrorKind.Binding, $"INSERT names {columns.Count} columns, but its query has {names.Count}.");
        var aliases = names.Select((_, i) => string.Create(CultureInfo.InvariantCulture, $"\"${i}\"")).ToList();
        var values = target.Assign([.. aliases.Select((alias, i) => (columns?[i], alias))]);
        var given = aliases.Zip(rows.Columns).ToDictionary();
        var select = from column in target.Schema.Columns
                     let value = values.GetValueOrDefault(column.Name)
                     let cast = value is null ? target.Cast(null, null, column) : given[value].CastTo(target, column, value)
                     select $"{cast} AS {SqlText.Name(column.Name)}";
        return $"{statement.With} SELECT {string.Join(", ", select)} FROM ({rows.Query}) AS {Source}({string.Join(", ", aliases)})";
    }

    /// <summary>
    /// A query that has the tables and parameters of a statement. It is for parsing, where the target's columns are unknown.
    /// </summary>
    public static string Outline(WriteStatement statement) => statement switch
    {
        NoticeStatement notice => notice.Query,
        SchemaStatement or TypeStatement or AccessStatement or FlushStatement => "SELECT 1",
        CreateStatement create => create.Query,
        ViewStatement { Query.Text: var query } when StreamQueryText.HasFlinkSyntax(query) => StreamQueryText.Outline(query),
        CatalogStatement { IsDefinition: true, Query: { } query } when StreamQueryText.HasFlinkSyntax(query) =>
            StreamQueryText.Outline(query),
        ViewStatement view => view.Query?.ToString() ?? "SELECT 1",
        CatalogStatement catalog => catalog.Query ?? "SELECT 1",
        InsertStatement { Conflict: { } conflict } upsert => OutlineOfMerge(conflict.ToMerge(upsert, upsert.Query.ToString(), [])),
        InsertStatement insert => $"{insert.With} SELECT * FROM ({insert.Query})",
        MergeStatement merge => OutlineOfMerge(merge),
        _ => throw new ArgumentException("Unknown kind of statement.", nameof(statement)),
    };

    /// <summary>The FROM clause of the rows on one side of a statement.</summary>
    public static string From(MergeStatement statement, StatementTarget target, MergeMatch side)
    {
        var table = $"{SqlText.Name(target.Schema.Name)} AS {SqlText.Name(statement.Alias)}";
        if (statement.Source is not { } merged) return statement.Joined is null ? table : $"{table}, {statement.Joined}";
        var source = $"{Source} AS {SqlText.Name(merged.Alias)}";
        return side switch
        {
            MergeMatch.Both => $"{table} JOIN {source} ON ({merged.On})",
            MergeMatch.SourceOnly => $"{source} ANTI JOIN {table} ON ({merged.On})",
            _ => $"{table} ANTI JOIN {source} ON ({merged.On})",
        };
    }

    private static string OutlineOfMerge(MergeStatement merge) => $"{merge.With} SELECT " + string.Join(", ", merge.Clauses
        .SelectMany(clause => (clause.Values ?? []).Select(value => value.Value).Append(clause.Condition)).OfType<SqlFragment>()
        .Select(part => $"({part})").Append($"({merge.Source?.On ?? "true"})"))
        + $" FROM {SqlText.Name(merge.Target)}{((merge.Source?.Relation ?? merge.Joined?.ToString()) is { } from ? $", {from}" : "")}";

    // The value of the first clause that applies, for rows that some clause applies to.
    private static string First(List<SqlFragment?> conditions, List<string> values) => values.Distinct().Count() == 1 ? values[0]
        : $"CASE {string.Concat(conditions.Zip(values).SkipLast(1).Select(c => $"WHEN ({c.First}) THEN {c.Second} "))}"
            + $"ELSE {values[^1]} END";

    private static string Guarded(IEnumerable<MergeClause> clauses) =>
        $"CASE {string.Concat(clauses.Select(c => $"WHEN ({c.Condition?.ToString() ?? "true"}) THEN {(int)c.Action} "))}END";

    // A real value never equals a stored pseudonym, so every run would insert its row again.
    private static string Matchable(string value, ColumnSchema column, MergeStatement statement, StatementTarget target)
    {
        if (!target.Pseudonymised.Contains(column.Name, StringComparer.OrdinalIgnoreCase) || !SqlTokens.Mentions(statement.Source!.On, column.Name))
            return value;
        var message = $"The key '{column.Name}' is pseudonymised in the target table but not in the source, so no row can match. "
            + "Pseudonymise the source's column too.";
        return $"CASE WHEN NOT regexp_matches({value}, '^psn[0-9]+-') THEN error({SqlText.Literal(message)}) ELSE {value} END";
    }
}
