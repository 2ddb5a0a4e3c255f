namespace Pipeline.Sql;

/// <summary>
/// Finds the tables, CTEs and qualified columns of the queries in a statement, in one pass over its tokens. DuckDB's trees do not serve:
/// only a SELECT has one, and they lack the ends of names. What is no valid SQL is left for DuckDB to report.
/// </summary>
internal sealed class TableScanner
{
    private static readonly HashSet<string> s_clauses =
    [
        "SELECT", "WHERE", "GROUP", "HAVING", "QUALIFY", "WINDOW", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR", "UNION", "EXCEPT",
        "INTERSECT", "RETURNING", "DO",
    ];

    private static readonly HashSet<string> s_pivots = ["PIVOT", "PIVOT_WIDER", "UNPIVOT", "PIVOT_LONGER"];
    private static readonly HashSet<string> s_takeName = ["TABLE", "DESCRIBE", "SUMMARIZE", "SHOW"];
    private static readonly HashSet<string> s_queryStarts = ["SELECT", "FROM", "WITH", .. s_pivots, .. s_takeName];

    private static readonly HashSet<string> s_afterTable =
    [
        "JOIN", "INNER", "LEFT", "RIGHT", "FULL", "CROSS", "NATURAL", "ASOF", "POSITIONAL", "SEMI", "ANTI", "ON", "USING", "TABLESAMPLE",
        "AT", "SET", "WHEN", "WITH", .. s_pivots, .. s_clauses,
    ];

    private readonly SqlTokens _tokens;
    private readonly Stack<Level> _outer = [];
    private readonly Dictionary<string, Stack<CteName>> _ctes = new(StringComparer.OrdinalIgnoreCase);
    private Level _level = new();
    private bool _awaitsUsing;

    /// <summary>Scans the tokens that are left.</summary>
    /// <param name="tokens">The tokens.</param>
    /// <param name="hasUsing">Whether they are of a DELETE or a MERGE, whose first USING is followed by a table.</param>
    public TableScanner(SqlTokens tokens, bool hasUsing)
    {
        _tokens = tokens;
        _awaitsUsing = hasUsing;
        if (tokens.Accept("COPY") || tokens.Accept("DESC")) ReadTable(takesAlias: false);
        while (!tokens.AtEnd) ReadNext();
    }

    /// <summary>The references to tables that are no CTEs.</summary>
    public List<TableReference> Tables { get; } = [];

    /// <summary>The names with a dot in expressions. A final star is no part of one.</summary>
    public List<QualifiedName> Qualifiers { get; } = [];

    /// <summary>The time columns of windows in FROM that are qualified by their table, which can have no alias there.</summary>
    public List<QualifiedName> WindowTimes { get; } = [];

    /// <summary>The CTEs that would take the place of a table if that lost its schema.</summary>
    public HashSet<CteName> Shadowing { get; } = [];

    /// <summary>Whether the alias of a table comes next.</summary>
    public static bool IsAtAlias(SqlTokens tokens) =>
        tokens.Peek() is ['\'', ..] || (tokens.AtName && !s_afterTable.Contains(tokens.Peek()));

    private void ReadNext()
    {
        if (_tokens.AtName && _tokens.Peek(1) == ".")
        {
            var name = _tokens.QualifiedName();
            Qualifiers.Add(_tokens.At(".") ? name : new QualifiedName([.. name.Parts.SkipLast(1)]));
            return;
        }

        var word = _tokens.Peek();
        var previous = _tokens.Peek(-1);
        var isComparison = previous == "DISTINCT" && _tokens.Peek(-2) is "IS" or "NOT";
        _tokens.Skip();
        if (word is "(" or "[" or "{") Open(previous);
        else if (word is ")" or "]" or "}") Close();
        else if (!isComparison && !(previous == "AS" && _level.HasSelect)) ReadAfter(word);
    }

    private void ReadAfter(string word)
    {
        switch (word)
        {
            case "FROM" when !_level.IsCall:
                _level.IsInFrom = true;
                ReadTable(takesAlias: true);
                break;
            case "USING" when _awaitsUsing && _outer.Count == 0 && _level.PendingCte is null:
                _awaitsUsing = false;
                ReadTable(takesAlias: true);
                break;
            case "JOIN":
            case "," when _level.IsInFrom:
            case var _ when s_pivots.Contains(word) && !_level.HasTable:
                ReadTable(takesAlias: true);
                break;
            case "WITH":
                _level.IsRecursive = _tokens.Accept("RECURSIVE");
                ReadCte();
                break;
            case var _ when s_takeName.Contains(word):
                ReadTable(takesAlias: false);
                break;
            case var _ when s_clauses.Contains(word):
                _level.HasSelect |= word == "SELECT";
                _level.IsInFrom = _level.HasTable = _level.HasValues = false;
                break;
        }
    }

    private void ReadTable(bool takesAlias)
    {
        _tokens.Accept("LATERAL");
        var hasAlias = _tokens.AtName && _tokens.Peek(1) == ":";
        if (hasAlias) _tokens.Skip();
        _tokens.Accept(":");
        while (!_level.HasValues && _tokens.Accept("("))
        {
            _level.HasTable = true;
            Open("");
            hasAlias = false;
        }

        if (s_queryStarts.Contains(_tokens.Peek())) return;
        _level.HasTable = true;
        _level.HasValues |= _tokens.At("VALUES (");
        _tokens.Accept("ONLY");
        if (!_tokens.AtName && _tokens.Peek() is not ['\'', ..]) return;
        var name = _tokens.QualifiedName();
        if (!_tokens.At("("))
        {
            Add(new TableReference(name) { LacksAlias = takesAlias && !hasAlias && !IsAtAlias(_tokens) });
        }
        else if (name.Schema is null && WindowTable.IsFunction(name.Table) && _tokens.Peek(2) is "," or "." && _tokens.Accept("("))
        {
            // TUMBLE(clicks, time, …)
            Open("");
            if (_tokens.AtName) ReadWindowTable();
        }
    }

    private void ReadWindowTable()
    {
        var table = _tokens.QualifiedName();
        Add(new TableReference(table));
        if (_tokens.Peek(2) != "." || !_tokens.Accept(",") || !_tokens.AtName) return;
        if (_tokens.QualifiedName() is var time && time.IsColumnOf(table)) WindowTimes.Add(time);
    }

    private void Add(TableReference table)
    {
        var cte = _ctes.GetValueOrDefault(table.Name.Dataset) is { Count: > 0 } visible ? visible.Peek() : null;
        if (cte is not null && table.Name.Schema is null)
        {
            cte.Mentions.Add(table);
            return;
        }

        Tables.Add(table);
        while (cte is not null && Shadowing.Add(cte)) cte = cte.Outer;
    }

    private void ReadCte()
    {
        if (!_tokens.AtName || _tokens.At("ORDINALITY") || _tokens.Peek(1) is not ("AS" or "(" or "USING")) return;
        var name = _tokens.QualifiedName();
        _level.PendingCte = new CteName(name, _ctes.GetValueOrDefault(name.Table)?.FirstOrDefault());
        if (_level.IsRecursive) Show(_level.PendingCte);
    }

    private void Show(CteName cte)
    {
        _ctes.TryAdd(cte.Name, []);
        _ctes[cte.Name].Push(cte);
        _level.Ctes.Add(cte.Name);
    }

    private void Open(string previous)
    {
        _outer.Push(_level);
        _level = new Level
        {
            IsCall = previous is "EXTRACT" or "SUBSTRING" or "TRIM" or "OVERLAY",
            IsCteBody = _level.PendingCte is not null && previous is "AS" or "MATERIALIZED",
        };
    }

    private void Close()
    {
        if (_outer.Count == 0) return;
        foreach (var name in _level.Ctes) _ctes[name].Pop();
        var endsCte = _level.IsCteBody;
        _level = _outer.Pop();
        if (!endsCte) return;
        if (!_level.IsRecursive) Show(_level.PendingCte!);
        _level.PendingCte = null;
        if (_tokens.Accept(",")) ReadCte();
    }

    /// <summary>A common table expression.</summary>
    internal sealed class CteName(QualifiedName definition, CteName? outer)
    {
        public string Name { get; } = definition.Table;

        /// <summary>The one of the same name that it hides; null for none.</summary>
        public CteName? Outer => outer;

        /// <summary>Its definition, and the references to it.</summary>
        public List<TableReference> Mentions { get; } = [new(definition)];
    }

    /// <summary>The state within one pair of brackets.</summary>
    private sealed class Level
    {
        /// <summary>Whether FROM separates arguments here.</summary>
        public bool IsCall { get; init; }

        public bool IsCteBody { get; init; }

        public bool IsRecursive { get; set; }

        public bool HasSelect { get; set; }

        public bool IsInFrom { get; set; }

        public bool HasTable { get; set; }

        /// <summary>Whether parentheses after a comma may be a row of VALUES.</summary>
        public bool HasValues { get; set; }

        /// <summary>The CTE whose definition is being read.</summary>
        public CteName? PendingCte { get; set; }

        public List<string> Ctes { get; } = [];
    }
}
