namespace Pipeline.Sql.Postgres;

/// <summary>Replaces the parts that the <see cref="StatementScanner"/> has found by their translations.</summary>
internal sealed class StatementTranslator(TranslationContext context, TokenCursor tokens, StatementScanner statement)
{
    private readonly QueryTranslator _queries = new(context);
    private readonly Scope _root = new(null, Source.None);
    private Source _target = Source.None;
    private Source _others = Source.None;

    public string Translate()
    {
        if (statement.Target is { } target) _target = new FromTranslator(context, _root).Translate([target]);
        if (statement.DefinesColumns) _target = FromTranslator.Unqualified(_target);
        if (tokens.HasFoldedAlias) context.Differs("A name without quotes is folded to lower case");
        // The parts that bring names into scope come first.
        var translated = statement.Parts.OrderBy(part => part is not (WithPart or SourcesPart or ColumnTypePart))
            .ToDictionary(part => part.Start, Translate);
        var pieces = new List<string>();
        var next = 0;
        foreach (var part in statement.Parts)
        {
            pieces.AddRange(tokens.Text(next, part.Start), translated[part.Start]);
            next = part.End;
        }

        pieces.Add(tokens.Text(next, tokens.Count));
        return string.Join(' ', pieces.Where(piece => piece.Length > 0));
    }

    private string Translate(StatementPart part) => part switch
    {
        WithPart with => _queries.Define(with.With, _root),
        QueryPart query => Result(query.Query, isShown: true).Sql,
        DefinitionPart definition => Define(definition),
        InsertPart insert => Insert(insert),
        SourcesPart sources => AddSources(sources),
        ColumnTypePart column => AddColumn(column),
        ConditionPart condition => Expressions(condition.SeesTarget).Boolean(condition.Condition).Sql,
        AssignmentPart assignment => context.Casts.Assign(Expressions(true).Translate(assignment.Value), TypeOf(assignment.Column)).Sql,
        RowPart row => Row(Expressions(seesTarget: false).Translate(row.Values), TypesOf(row.Columns), row.Columns.Count == 0),
        ConflictUpdatePart => AddExcluded(),
        ReturningPart returning => Returning(returning),
        _ => "",
    };

    private ExpressionTranslator Expressions(bool seesTarget) =>
        new(context, new Scope(_root, seesTarget ? _target.And(_others) : _others));

    private BoundQuery Result(Query query, bool isShown = false)
    {
        var result = _queries.Translate(query, _root, isShown);
        return result.IsOpen || result.Columns.Count > 0
            ? result : throw Errors.Unsupported("A query without columns", "Select a constant.");
    }

    private string Define(DefinitionPart part)
    {
        var result = Result(part.Query);
        var types = result.Columns.Select((column, i) => (Name: part.Names.ElementAtOrDefault(i) ?? column.Name, column.Value.Type))
            .Where(column => (column.Type.Element ?? column.Type).Declared is not null).ToList();
        foreach (var (name, type) in types)
        {
            PaddedText.EnsureHasLength(type);
            if (!part.IsMaterialized && type.Element is null && !(result.IsOpen && part.Names.Count > 0)) continue;
            throw Errors.Unsupported($"Storing an enum or char(n) in {(part.IsMaterialized ? "a materialized view" : "this way")}",
                $"Cast {SqlText.Name(name)} to {(type.Element is null ? "text" : "text[]")}.");
        }

        var clause = PostgresType.ToSql(types.Select(column => (column.Name, column.Type.Declared)));
        if (clause.Length == 0 && !part.IsMaterialized) clause = $"{PostgresType.ListKeywords} () ";
        return $"{clause}{tokens.Text(part.Start, part.Start + 1)} {result.Sql}";
    }

    private string AddSources(SourcesPart part)
    {
        _others = new FromTranslator(context, _root).Translate(part.Sources);
        return _others.Sql;
    }

    private string AddExcluded()
    {
        _others = new FromTranslator(context, _root).Translate([statement.Target! with { Alias = new(ConflictClause.Excluded, []) }]);
        return "DO UPDATE SET";
    }

    private string Returning(ReturningPart part)
    {
        if (statement.Parts.Exists(other => other is SourcesPart) && part.Items.Any(item => item.Value is Star { Relation: null }))
            throw Errors.Unsupported("RETURNING the columns of other tables", "Put the name of the target before the star.");
        var expressions = new ExpressionTranslator(context, new Scope(_root, _target));
        return string.Join(", ", part.Items.Select(item => item.Value switch
        {
            Star { Modifiers: null } when _target.Columns.Any(column => column.Value.Type.IsPadded) =>
                string.Join(", ", _target.Columns.Select(column => Shown(column.Value, column.Name))),
            Star { Modifiers: null, Relation: var table } => table is null ? "*" : $"{SqlText.Name(table)}.*",
            var value => Shown(context.Casts.Resolve(expressions.Translate(value)), item.Alias ?? expressions.NameOf(value)),
        }));

        static string Shown(Value value, string name) => $"{PaddedText.Pad(value)} AS {SqlText.Name(name)}";
    }

    private string AddColumn(ColumnTypePart part)
    {
        var stored = DeclaredTypes.OfColumn(part.Column, part.Type, context, out var type);
        var others = _target.Columns.Where(column => column.Name != part.Column);
        _target = _target with { Columns = [.. others, new Column(part.Column, new Value(SqlText.Name(part.Column), type))] };
        return stored.PostgresType is { } declared ? $"{stored.Type} {declared.ToSql()}" : stored.Type;
    }

    private string Insert(InsertPart insert)
    {
        var types = TypesOf(insert.Columns);
        if (insert is { IsByName: false, Query: ValuesQuery { HasClauses: false } list })
        {
            var expressions = Expressions(seesTarget: false);
            var rows = list.Rows.Select(row => Row(
                expressions.Translate([.. row.Select((value, i) => WithoutPadding(value, types.ElementAtOrDefault(i)))]), types,
                insert.Columns.Count == 0));
            return $"VALUES {string.Join(", ", rows)}";
        }

        var query = Result(insert.Query);
        if (query.IsOpen) return query.Sql;
        if (insert.IsByName) types = TypesOf([.. query.Columns.Select(column => column.Name)]);
        var projection = new Projection(query);
        return projection.Select(Assign(projection.Values, types));
    }

    // N'…' is a char, which loses its trailing spaces when it becomes text.
    private static Expr WithoutPadding(Expr value, SqlType? column) =>
        column?.Kind == Kind.Text && value is CastExpr(UntypedLiteral({ } text), { Name: "bpchar", Modifiers: [], Dimensions: 0 })
            ? new UntypedLiteral(text.TrimEnd(' ')) : value;

    // Without a list of columns, those after the last value get their defaults.
    private string Row(List<Value> values, List<SqlType> types, bool mayBeShort)
    {
        var defaults = Enumerable.Repeat("DEFAULT", mayBeShort ? Math.Max(0, types.Count - values.Count) : 0);
        return $"({string.Join(", ", Assign(values, types).Select(value => value.Sql).Concat(defaults))})";
    }

    private List<Value> Assign(List<Value> values, List<SqlType> types) =>
        [.. values.Select((value, i) => context.Casts.Assign(value, types.ElementAtOrDefault(i) ?? SqlType.Unresolved))];

    private List<SqlType> TypesOf(IReadOnlyList<string> columns) =>
        [.. columns.Count == 0 ? _target.Columns.Select(column => column.Value.Type) : columns.Select(TypeOf)];

    private SqlType TypeOf(string column) => Scope.Single(_target.Columns, column)?.Value.Type ?? SqlType.Unresolved;
}
