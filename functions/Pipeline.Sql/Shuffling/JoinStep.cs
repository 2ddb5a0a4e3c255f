using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// The first step of a SELECT whose large tables have no key in common: a SELECT of its own joins those that have one, and its rows take their place,
/// so that they can be dealt out by the next key.
/// </summary>
internal sealed class JoinStep
{
    private readonly SplitContext _context;
    private readonly JsonObject _select;
    private readonly JsonObject _target;
    private readonly IReadOnlyList<JsonObject> _others;
    private readonly IReadOnlyList<JsonObject> _conditions;
    private readonly IReadOnlyList<ColumnMention> _mentions;
    private readonly List<KeyColumn> _carried;

    private JoinStep(SplitContext context, JsonObject select, JsonObject first, JsonObject target, IReadOnlyList<JsonObject> others, IReadOnlyList<JsonObject> conditions, IReadOnlyList<ColumnMention> mentions, List<KeyColumn> carried) =>
        (_context, _select, First, _target, _others, _conditions, _mentions, _carried) = (context, select, first, target, others, conditions, mentions, carried);

    /// <summary>The SELECT that joins the tables with the same key.</summary>
    public JsonObject First { get; }

    /// <summary>The first step of a SELECT; null where one key serves all of its large tables, or where they cannot be joined one after the other.</summary>
    /// <param name="context">That of the query.</param>
    /// <param name="select">The SELECT. Its columns get their full names.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<JoinStep?> FindAsync(SplitContext context, JsonObject select, CancellationToken cancellationToken)
    {
        var partitioner = new CoPartitioner(context);
        var whole = await partitioner.FindAsync(select, false, cancellationToken);
        var from = select.Object("from_table")!;
        if (whole is var (all, _) && !IsLeft(context, from, all))
            return null;
        if ((RowWise.Windows(select) ? await partitioner.FindAsync(select, true, cancellationToken) : whole) is not var (dealt, scope) || dealt.Tables.Count < 2 || !scope.KnowsAll)
            return null;

        // Down to the tables whose rows outer joins keep, as far as they have another key.
        var (target, outer) = (from, new List<JsonObject>());
        while (IsLeft(context, target, dealt) && Preserved(target) is { } side)
        {
            outer.Add(target);
            target = side;
        }

        var joins = await InnerJoins.OfAsync(context, target, scope, cancellationToken);
        var own = joins.Items.Where(i => i.Everything().Any(n => dealt.Tables.Any(t => t.Relation == n))).ToList();
        if (own.Find(i => IsLeft(context, i, dealt)) is { } mixed)
            return mixed.Type() == "SUBQUERY" && mixed["subquery"]!["node"]!.AsObject() is var query && RowWise.Is(query) ? await FindAsync(context, query, cancellationToken) : null;
        // A star would give the columns of the first step.
        if (!scope.ExpandStars(select))
            return null;
        foreach (var join in outer)
        {
            join["condition"] = TreeBuilder.All(await InnerJoins.ConditionsAsync(context, join, scope, cancellationToken));
            join["using_columns"] = new JsonArray();
        }

        var conditions = await MentionsAsync(joins.Conditions.Concat(FilterExtractor.Conjuncts(select.Object("where_clause"))));
        var others = await MentionsAsync(select.Where(p => p.Key is not ("from_table" or "cte_map" or "where_clause")).SelectMany(p => Tree.ObjectsIn(p.Value)).Concat(outer.Select(j => j.Object("condition")!)));
        if (conditions is null || others is null)
            return null;
        // Small tables that are joined with those have filters, too.
        for (var count = 0; count != own.Count;)
        {
            count = own.Count;
            own.AddRange(joins.Items.Where(i => !own.Contains(i) && !IsLeft(context, i, dealt) && conditions.Exists(c => Names(c.Mentions, [i]) && Names(c.Mentions, own) && NamesOnly(c.Mentions, [i, .. own]))).ToList());
        }

        var inner = conditions.Where(c => c.Mentions.Count > 0 && NamesOnly(c.Mentions, own)).ToList();
        var rest = conditions.Except(inner).ToList();
        var mentions = rest.Concat(others).SelectMany(c => c.Mentions).Where(m => m.Column is not null).ToList();
        var carried = mentions.Select(m => m.Column!).Where(c => IsWithin(c, own)).Distinct().ToList();
        var first = await context.ParseAsync("SELECT 1 FROM a WHERE true", cancellationToken);
        first["select_list"] = new JsonArray([.. carried.Select(c => c.Reference())]);
        first["from_table"] = await InnerJoins.CrossAsync(context, [.. own.Select(i => i.Copy())], cancellationToken);
        first["where_clause"] = inner.Count == 0 ? null : TreeBuilder.All([.. inner.Select(c => c.Part)]);
        return carried.Count == 0 || first.Everything().Count(n => n.Type() == "BASE_TABLE" && context.IsBig(n)) < 2 ? null
            : new JoinStep(context, select, first, target, [.. joins.Items.Except(own)], [.. rest.Select(c => c.Part)], mentions, carried);

        // With the full names of all columns, so that their tables may stand in different steps.
        async Task<List<(JsonObject Part, IReadOnlyList<ColumnMention> Mentions)>?> MentionsAsync(IEnumerable<JsonObject> parts)
        {
            var found = new List<(JsonObject, IReadOnlyList<ColumnMention>)>();
            foreach (var part in parts.ToList())
            {
                if (await ColumnMention.AllAsync(context, part, scope, cancellationToken) is not { } all)
                    return null;
                foreach (var mention in all.Where(m => m.Column is not null))
                    mention.Become(mention.Column!.Reference());
                found.Add((part, all));
            }

            return found;
        }
    }

    /// <summary>Has the SELECT read the rows of the first step, in place, and spreads those over tasks.</summary>
    /// <param name="rows">The block that leaves them.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task ContinueAsync(ScanBlock rows, CancellationToken cancellationToken)
    {
        foreach (var mention in _mentions)
        {
            if (_carried.IndexOf(mention.Column!) is var at and >= 0)
                mention.Become(TreeBuilder.Column(rows.Name, SplitNames.Column(at)));
        }

        _select["where_clause"] = _conditions.Count == 0 ? null : TreeBuilder.All(_conditions);
        var read = (await _context.ParseAsync($"SELECT 1 FROM {rows.Name}", cancellationToken)).Object("from_table")!.Copy();
        _target.Become(await InnerJoins.CrossAsync(_context, [read, .. _others.Select(o => o.Copy())], cancellationToken));
        foreach (var (i, column) in _carried.Index())
            _context.Title(rows.Name, SplitNames.Column(i), _context.TitleOf(column.Relation.Text("table_name"), column.Name));
        var columns = _carried.Select((c, i) => (SplitNames.Column(i), c.Relation.Text("table_name"), c.Name)).ToList();
        _context.Sizes = _context.Sizes!.WithJoined(rows.Name, columns);
        _context.SpreadOver(new TableSchema(rows.Name, rows.Columns));
    }

    // Whether there is a large table that is not dealt out.
    private static bool IsLeft(SplitContext context, JsonObject node, DealtRows dealt) =>
        node.Everything().Any(n => n.Type() == "BASE_TABLE" && context.IsBig(n) && !dealt.Tables.Any(t => t.Relation == n));

    private static JsonObject? Preserved(JsonObject from) => from.Type() != "JOIN" || from.Text("ref_type") != "REGULAR" ? null : from.Text("join_type") switch
    {
        "LEFT" or "SEMI" or "ANTI" => from.Object("left"),
        "RIGHT" => from.Object("right"),
        _ => null,
    };

    private static bool IsWithin(KeyColumn column, IReadOnlyList<JsonObject> items) => items.Any(i => i.Everything().Contains(column.Relation));

    private static bool Names(IReadOnlyList<ColumnMention> mentions, IReadOnlyList<JsonObject> items) => mentions.Any(m => m.Column is { } column && IsWithin(column, items));

    private static bool NamesOnly(IReadOnlyList<ColumnMention> mentions, IReadOnlyList<JsonObject> items) => mentions.All(m => m.Column is { } column && IsWithin(column, items));
}
