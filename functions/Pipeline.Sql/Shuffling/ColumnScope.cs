using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Which column of FROM a name means, in a SELECT and in those around it. Where that is not certain it finds none, so that nothing is
/// dealt out by it.</summary>
internal sealed class ColumnScope
{
    private static readonly string[] s_changes = ["exclude_list", "replace_list", "qualified_exclude_list", "rename_list"];

    private readonly List<(JsonObject Relation, string Alias, IReadOnlyList<ColumnSchema>? Columns)> _relations = [];
    private readonly HashSet<string> _merged = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, JsonObject> _aliases;
    private readonly Dictionary<JsonObject, (KeyColumn Column, string Type)> _computed = [];
    private readonly Dictionary<IReadOnlyList<ColumnSchema>, ILookup<string, ColumnSchema>> _byName = [];
    private bool _hidesColumns;
    private readonly ColumnScope? _outer;

    private ColumnScope(JsonObject select, ColumnScope? outer)
    {
        _outer = outer;
        _aliases = select.Objects("select_list").DistinctBy(i => i.Text("alias"), StringComparer.OrdinalIgnoreCase).ToDictionary(i => i.Text("alias"), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Whether the columns of all of FROM are known.</summary>
    public bool KnowsAll => _relations.TrueForAll(r => r.Columns is not null);

    /// <summary>Whether a part of FROM is one whose columns have these names.</summary>
    public bool Has(JsonObject relation) => _relations.Exists(r => r.Relation == relation);

    /// <summary>Whether an item of the SELECT has that alias.</summary>
    public bool HasAlias(string name) => name.Length > 0 && _aliases.ContainsKey(name);

    /// <summary>The names of a SELECT.</summary>
    public static async Task<ColumnScope> OfAsync(SplitContext context, JsonObject select, ColumnScope? outer, CancellationToken cancellationToken)
    {
        var scope = new ColumnScope(select, outer);
        await scope.AddAsync(context, select.Object("from_table")!, cancellationToken);
        return scope;
    }

    /// <summary>The expressions that count as columns.</summary>
    public IEnumerable<KeyColumn> Computed => _computed.Values.Select(key => key.Column);

    /// <summary>Lets those expressions of the SELECT count as columns that its tables can be dealt out by.</summary>
    public async Task AddComputedAsync(SplitContext context, JsonObject select, CancellationToken cancellationToken)
    {
        foreach (var expression in ComputedKeys.Candidates(select).ToList())
        {
            if (await ComputedKeys.OfAsync(context, expression, this, cancellationToken) is { } key)
                _computed[expression] = key;
        }
    }

    /// <summary>The column that a reference means, with its type.</summary>
    public (KeyColumn Column, string Type)? Find(JsonObject? expression)
    {
        if (expression is not null && _computed.TryGetValue(expression, out var computed))
            return computed;
        if (expression?.IsExpression("COLUMN_REF") != true || expression.Texts("column_names") is not { Count: 1 or 2 } names)
            return null;
        var relations = _relations.Where(r => names.Count == 1 || Same(r.Alias, names[0])).ToList();
        if (relations.Exists(r => r.Columns is null))
            return null;
        var found = relations.SelectMany(r => Named(r.Columns!, names[^1]).Select(c => (new KeyColumn(r.Relation, c.Name), c.Type)))
            .ToList();
        return found.Count == 1 || (found.Count > 1 && names.Count == 1 && _merged.Contains(names[0])) ? found[0]
            : found.Count > 0 || relations.Count > 0 && names.Count == 2 || names.Count == 1 && _aliases.ContainsKey(names[0]) ? null
            : _outer?.Find(expression);
    }

    /// <summary>The item of the SELECT whose alias a group or window names; null for a column of FROM, which comes first.</summary>
    public JsonObject? Aliased(JsonObject expression) =>
        expression.Texts("column_names") is [var name] && _relations.TrueForAll(r => r.Columns is { } all && !Named(all, name).Any())
            ? _aliases.GetValueOrDefault(name) : null;

    /// <summary>The column of that name that a part of FROM has.</summary>
    public (KeyColumn Column, string Type)? Find(string name, JsonObject from)
    {
        var relations = _relations.Where(r => from.Everything().Contains(r.Relation)).ToList();
        var found = relations.SelectMany(r => Named(r.Columns ?? [], name).Select(c => (new KeyColumn(r.Relation, c.Name), c.Type)))
            .ToList();
        return relations.Exists(r => r.Columns is null) || found.Count == 0 || (found.Count > 1 && !_merged.Contains(name)) ? null : found[0];
    }

    /// <summary>The columns of the SELECT's result, the columns of FROM that they are, and the type that those are hashed as; none where a star leaves that open.</summary>
    public IReadOnlyList<(string Name, KeyColumn? Inner, string? HashedAs)> Outputs(JsonObject select)
    {
        var outputs = new List<(string, KeyColumn?, string?)>();
        foreach (var item in select.Objects("select_list"))
        {
            if (!item.IsExpression("STAR"))
                outputs.Add((item.Text("alias") is { Length: > 0 } alias ? alias : item.Texts("column_names") is [.., var last] ? last : "", Find(item)?.Column, Find(item) is var (_, type) ? KeyColumn.HashedAs(type) : null));
            else if (IsPlainStar(item) && _merged.Count == 0 && Starred(item) is { } relations)
                outputs.AddRange(relations.SelectMany(r => r.Columns!.Select(c => (c.Name, (KeyColumn?)new KeyColumn(r.Relation, c.Name), (string?)KeyColumn.HashedAs(c.Type)))));
            else
                return [];
        }

        return outputs;
    }

    /// <summary>Puts the columns that they stand for in the place of the SELECT's stars; false where that is not certain.</summary>
    public bool ExpandStars(JsonObject select)
    {
        var items = new JsonArray();
        foreach (var item in select.Objects("select_list"))
        {
            if (!item.IsExpression("STAR"))
                items.Add(item.Copy());
            else if (Expand(item) is { } columns)
                columns.ToList().ForEach(c => items.Add(c.Reference().WithAlias(c.Name)));
            else
                return false;
        }

        select["select_list"] = items;
        return !RowWise.OwnExpressions(select).Any(n => n.IsExpression("STAR"));
    }

    private List<KeyColumn>? Expand(JsonObject star) => !IsPlainStar(star) || (_merged.Count > 0 && star.Text("relation_name").Length > 0) ? null
        // Of columns that USING compares, there is one.
        : Starred(star)?.SelectMany(r => r.Columns!.Select(c => new KeyColumn(r.Relation, c.Name))).DistinctBy(c => _merged.Contains(c.Name) ? (null, c.Name.ToUpperInvariant()) : (c.Relation, c.Name)).ToList();

    private List<(JsonObject Relation, string Alias, IReadOnlyList<ColumnSchema>? Columns)>? Starred(JsonObject star)
    {
        var relations = _relations.Where(r => star.Text("relation_name").Length == 0 || Same(r.Alias, star.Text("relation_name"))).ToList();
        return _hidesColumns || relations.Exists(r => r.Columns is null) ? null : relations;
    }

    private static bool IsPlainStar(JsonObject star) => star["expr"] is null && !star.Flag("columns")
        && s_changes.All(p => star[p] is not JsonArray { Count: > 0 });

    private async Task AddAsync(SplitContext context, JsonObject from, CancellationToken cancellationToken)
    {
        switch (from.Type())
        {
            case "JOIN":
                await AddAsync(context, from.Object("left")!, cancellationToken);
                await AddAsync(context, from.Object("right")!, cancellationToken);
                if (from.Text("join_type") is "INNER" or "LEFT")
                    _merged.UnionWith(from.Texts("using_columns"));
                _hidesColumns |= from.Text("join_type") is "SEMI" or "ANTI" || from.Text("ref_type") == "NATURAL" || (from.Texts("using_columns").Count > 0 && from.Text("join_type") is not ("INNER" or "LEFT"));
                break;
            case "BASE_TABLE":
                _relations.Add((from, from.Text("alias") is { Length: > 0 } alias ? alias : from.Text("table_name"), Renamed(from, context.ColumnsOf(from.Text("table_name")))));
                break;
            case "SUBQUERY":
                _relations.Add((from, from.Text("alias"), Renamed(from, await context.TryDescribeAsync(from["subquery"]!["node"]!.AsObject(), cancellationToken))));
                break;
            case "EMPTY":
                break;
            default:
                _relations.Add((from, from.Text("alias"), null));
                break;
        }
    }

    private IEnumerable<ColumnSchema> Named(IReadOnlyList<ColumnSchema> columns, string name)
    {
        if (!_byName.TryGetValue(columns, out var lookup))
            _byName[columns] = lookup = columns.ToLookup(c => c.Name, StringComparer.OrdinalIgnoreCase);
        return lookup[name];
    }

    private static IReadOnlyList<ColumnSchema>? Renamed(JsonObject from, IReadOnlyList<ColumnSchema>? columns) =>
        from.Texts("column_name_alias") is { Count: > 0 } aliases ? columns?.Select((c, i) => i < aliases.Count ? c with { Name = aliases[i] } : c).ToList() : columns;

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
