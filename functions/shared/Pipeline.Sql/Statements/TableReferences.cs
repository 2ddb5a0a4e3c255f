using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// The tables that a statement names. It replaces each name by that of a dataset, text to text, so that planning, policies, lineage and
/// views need not know of schemas: <c>FROM hr.staff</c> becomes <c>FROM "hr.staff" AS "staff"</c>.
/// </summary>
internal sealed partial class TableReferences
{
    private readonly string _sql;
    private readonly TableScanner _queries;

    /// <summary>Reads a statement or a query.</summary>
    /// <exception cref="SqlException">It is an invalid statement.</exception>
    public TableReferences(string sql)
    {
        _sql = sql;
        var tokens = new SqlTokens(sql);
        var classified = StatementParser.Classify(tokens);
        var isShow = classified is ShowCreate or ShowGrants;
        Statement = classified as WriteStatement;
        var own = tokens.Tables.ToList();
        // The keywords before the name of what is defined are no query's.
        var startsAfterName = Statement is CreateStatement or CatalogStatement or ViewStatement or InsertStatement { Load: not null };
        if (!isShow && Statement is not UntargetedStatement) tokens.MoveTo(startsAfterName ? own[0].Name.End : 0);
        // Nor are the options of a stream.
        if (Statement?.Stream is not null && !tokens.AtEnd) tokens.Until("options", "AS");
        _queries = new TableScanner(tokens, Statement is MergeStatement { Operation: not "UPDATE" });
        All = [.. own.UnionBy(_queries.Tables, table => table.Name.Start)];
    }

    /// <summary>The statement; null for a query.</summary>
    public WriteStatement? Statement { get; }

    /// <summary>The references. The target of a statement is the first.</summary>
    public IReadOnlyList<TableReference> All { get; }

    /// <summary>Whether SQL may have a name with a schema. Long lists of numbers have none.</summary>
    public static bool MayBeQualified(string sql) => DotBeforeName().IsMatch(sql);

    /// <summary>The SQL with the datasets that its names stand for where there is no search path.</summary>
    /// <exception cref="SqlException">It is an invalid statement.</exception>
    public static string Flatten(string sql) => MayBeQualified(sql) ? new TableReferences(sql).Flatten() : sql;

    /// <inheritdoc cref="Flatten(string)"/>
    public string Flatten() => Rewrite([.. All.Select(table => table is { Role: TableRole.NewName, Name.Schema: null }
        ? SchemaNames.Join(All[0].Name.Schema, table.Name.Table) : table.Name.Dataset)]);

    /// <summary>The SQL with a dataset in place of each of <see cref="All"/>. Its lines keep their numbers.</summary>
    /// <exception cref="SqlException">Tables of one name cannot be told apart.</exception>
    public string Rewrite(IReadOnlyList<string> datasets)
    {
        var exposed = All.Zip(datasets).Where(pair => pair.First.LacksAlias)
            .GroupBy(pair => pair.First.Name.Table, pair => pair.Second, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(same => same.Key, same => same.ToHashSet(StringComparer.OrdinalIgnoreCase), StringComparer.OrdinalIgnoreCase);
        var columns = _queries.Qualifiers.Select(name => FindTable(name, exposed)).OfType<QualifiedName>().ToList();

        // In hr.staff JOIN sales.staff, the two cannot both be called staff.
        var bare = _queries.Qualifiers.Select(name => name.Parts[0]).ExceptBy(columns.Select(name => name.Start), part => part.Start)
            .Select(part => part.Text).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var edits = new List<Edit>();
        foreach (var name in columns)
        {
            if (exposed[name.Table].Count > 1 && bare.Contains(name.Table)) throw Ambiguous(name);
            edits.Add(new Edit(name, SqlText.Name(KeepsFullName(name) ? name.Dataset : name.Table)));
        }

        foreach (var (table, dataset) in All.Zip(datasets))
        {
            if (table.Name.Schema is not null || dataset != table.Name.Table)
                edits.Add(Replace(KeepsFullName(table.Name) ? table with { LacksAlias = false } : table, dataset));
        }

        foreach (var cte in _queries.Shadowing) edits.AddRange(cte.Mentions.Select(mention => Replace(mention, $"{cte.Name} (CTE)")));
        edits.AddRange(_queries.WindowTimes.Select(time => new Edit(time, _sql[time.Parts[^1].Start..time.End])));
        return Apply(edits.DistinctBy(edit => edit.Name.Start).OrderBy(edit => edit.Name.Start));

        bool KeepsFullName(QualifiedName name) => exposed.GetValueOrDefault(name.Table)?.Count > 1 && !bare.Contains(name.Table);
    }

    // The start of a column's name that is a table with its schema; null for none.
    private static QualifiedName? FindTable(QualifiedName qualifier, Dictionary<string, HashSet<string>> exposed)
    {
        for (var length = 2; length <= Math.Min(3, qualifier.Parts.Count); length++)
        {
            var name = new QualifiedName([.. qualifier.Parts.Take(length)]);
            if (exposed.GetValueOrDefault(name.Table) is not { } datasets) continue;
            var isTemporary = SqlNames.Same(name.Schema!, SchemaNames.Temporary);
            if (isTemporary ? datasets.All(SchemaNames.IsTemporary) : datasets.Contains(name.Dataset)) return name;
        }

        return null;
    }

    private static Edit Replace(TableReference table, string dataset)
    {
        var clause = table.Role == TableRole.NewSchema ? "RENAME TO " : "";
        var alias = table.LacksAlias && dataset != table.Name.Table ? $" AS {SqlText.Name(table.Name.Table)}" : "";
        return new Edit(table.Name, $"{clause}{SqlText.Name(dataset)}{alias}");
    }

    private string Apply(IEnumerable<Edit> edits)
    {
        var text = new StringBuilder();
        var done = 0;
        foreach (var (name, replacement) in edits)
        {
            text.Append(_sql, done, name.Start - done).Append(replacement.PadRight(name.End - name.Start));
            text.Append('\n', _sql.AsSpan(name.Start..name.End).Count('\n'));
            done = name.End;
            // Two quotes in a row would be one within a name.
            if (done < _sql.Length && _sql[done] == '"') text.Append(' ');
        }

        return done == 0 ? _sql : text.Append(_sql, done, _sql.Length - done).ToString();
    }

    private SqlException Ambiguous(QualifiedName name) => new(
        SqlErrorKind.Binding, $"Tables of several schemas are called {name.Table} here. Give each an alias.",
        SqlFragment.PositionAt(_sql, name.Start));

    [GeneratedRegex(@"\.[^0-9]")]
    private static partial Regex DotBeforeName();

    private sealed record Edit(QualifiedName Name, string Text);
}
