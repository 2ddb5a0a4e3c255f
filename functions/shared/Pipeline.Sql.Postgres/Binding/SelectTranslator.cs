namespace Pipeline.Sql.Postgres;

/// <summary>Translates one SELECT. Stars are spelled out, and each column gets PostgreSQL's name as its alias.</summary>
internal sealed class SelectTranslator
{
    private readonly TranslationContext _context;
    private readonly SelectQuery _select;
    private readonly Scope _scope;
    private readonly ExpressionTranslator _expressions;
    private readonly List<string> _items = [];
    private readonly bool _isShown;
    private bool _isOpen;

    public SelectTranslator(TranslationContext context, SelectQuery select, Scope outer, bool isShown)
    {
        _isShown = isShown;
        _context = context;
        _select = select;
        _scope = new Scope(outer, new FromTranslator(context, outer).Translate(select.From));
        _expressions = new ExpressionTranslator(context, _scope);
    }

    public BoundQuery Translate()
    {
        foreach (var (name, window) in _select.Windows) _scope.Windows[name] = WindowTranslator.Complete(window, _scope);
        var computedKeys = _select.GroupBy.Select(key => key is Operation or CastExpr ? _expressions.Translate(key) : null).ToList();
        _scope.GroupKeys.UnionWith(computedKeys.OfType<Value>().Select(key => key.Sql));
        foreach (var item in _select.Items) Add(item);
        var keys = new OutputKeys(_expressions, _isOpen);
        var from = _select.From.Count == 0 ? "" : $" FROM {_scope.Source.Sql}";
        var where = Clause("WHERE", _select.Where);
        List<string> groupKeys =
            [.. _select.GroupBy.Zip(computedKeys, (key, value) => value is null ? keys.GroupKey(key) : OutputKeys.GroupKey(value))];
        var head = $"SELECT {Distinct(keys)}{string.Join(", ", _items.DefaultIfEmpty("1"))}";
        var tail = Clause("HAVING", _select.Having) + Clause("QUALIFY", _select.Qualify) + _select.Sample + keys.OrderBy(_select.OrderBy);
        var groupBy = groupKeys.Count == 0 ? "" : $" GROUP BY {string.Join(", ", [.. groupKeys, .. Determined(groupKeys, head + tail)])}";
        return new BoundQuery($"{head}{from}{where}{groupBy}{tail}", _scope.Outputs, _isOpen);
    }

    // The columns that are used outside of aggregates, and that have one value in each group because their primary key is grouped.
    private List<string> Determined(List<string> groupKeys, string sql)
    {
        var byPosition = _scope.Outputs.Where((_, i) => !_isOpen && groupKeys.Contains(SqlText.Number(i + 1)));
        HashSet<string> grouped = [.. groupKeys, .. byPosition.Select(column => column.Value.Sql)];
        var candidates = _scope.Source.Relations
            .Where(table => table.PrimaryKey.Count > 0 && table.PrimaryKey.All(column => grouped.Contains(column.Value.Sql)))
            .SelectMany(table => table.Columns.Select(column => column.Value.Sql)).Except(grouped).ToList();
        // As a key of every grouping set, a column would no longer be null in those that leave it out.
        if (candidates.Count == 0 || _select.GroupBy.Any(key => key is GroupingSet)) return [];
        foreach (var aggregate in _scope.Aggregates) sql = sql.Replace(aggregate, "", StringComparison.Ordinal);
        return candidates.FindAll(column => sql.Contains(column, StringComparison.Ordinal));
    }

    private string Clause(string keyword, Expr? condition) => condition is null ? "" : $" {keyword} {_expressions.Condition(condition)}";

    private string Distinct(OutputKeys keys)
    {
        if (!_select.IsDistinct) return "";
        if (_select.DistinctOn.Count > 0 && _scope.HasSetFunction)
            throw Errors.Unsupported("DISTINCT ON beside a function that returns rows", "Call the function in FROM.");
        if (_select.DistinctOn.Count > 0) return $"DISTINCT ON ({string.Join(", ", _select.DistinctOn.Select(keys.DistinctKey))}) ";
        return "DISTINCT ";
    }

    private void Add(SelectItem item)
    {
        if (item.Value is Star star)
        {
            Add(star);
            return;
        }

        var value = _expressions.Translate(item.Value);
        if (value.Kind == Kind.Unresolved && CallTranslator.MayExpand(value))
        {
            _isOpen = true;
            _items.Add(PivotParser.Print([item], [value.Sql]));
            return;
        }

        Add(new Column(item.Alias ?? _expressions.NameOf(item.Value), value));
    }

    private void Add(Column column)
    {
        _scope.Outputs.Add(column);
        var value = column.Value is { Kind: Kind.Unknown, IsNull: true } ? Value.Null(SqlType.Text) : column.Value;
        if (_select is { IsDistinct: true, DistinctOn: [] }) value = Comparisons.Groupable(value);
        if (_isShown) value = PaddedText.Pad(value);
        var name = SqlText.Name(column.Name);
        _items.Add(value.Sql == name ? name : $"{value} AS {name}");
        _context.Count(_items[^1]);
    }

    private void Add(Star star)
    {
        var relation = star.Relation is null
            ? new Relation("", _scope.Source.Columns, _scope.Source.IsOpen) : _scope.FindRelation(star.Relation);
        if (relation is { IsOpen: false, Columns.Count: > 0 } && star.Modifiers is null)
        {
            foreach (var column in relation.Columns) Add(column);
            return;
        }

        _isOpen = true;
        var prefix = star.Relation is null ? "" : $"{SqlText.Name(star.Relation)}.";
        var modifiers = star.Modifiers is null ? "" : _expressions.Print(star.Modifiers);
        _items.Add($"{prefix}*{modifiers}");
        _scope.Outputs.AddRange((relation?.Columns ?? []).Where(column => !SqlTokens.Mentions(modifiers, column.Name)));
    }
}
