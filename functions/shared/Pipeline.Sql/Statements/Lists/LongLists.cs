using System.Text;

namespace Pipeline.Sql;

/// <summary>
/// Shortens the syntax tree of a long statement. The literals of its VALUES, IN lists and list constants become
/// <see cref="PackedValues"/>, so that all later steps see a few tokens, however many values there are.
/// </summary>
internal sealed class LongLists
{
    /// <summary>Starts the name of an inserted column that is a struct, as <see cref="InsertedColumn"/> describes.</summary>
    public const string MixedColumn = "$mixed";

    // Shorter statements keep their text, with the positions in their errors and the pruning by their IN lists.
    private const int MinLength = 100_000;
    private const int MinInsertLength = 20_000;
    private const int MinTokens = 2_000;

    // In an IN list, a string takes the type of the other side. Packed, it can only be compared with strings.
    private const int MinTokensOfUntyped = SqlParser.MaxTokens / 2;

    private readonly string _sql;
    private readonly List<(int Start, int End)> _tokens;

    // For an opening bracket, the one that closes it; for any other token, itself.
    private readonly int[] _last;

    private LongLists(string sql)
    {
        _sql = sql;
        _tokens = SqlTokens.Spans(sql);
        _last = [.. Enumerable.Range(0, _tokens.Count)];
    }

    /// <summary>The statement with the same meaning. A list that cannot be packed stays as it is.</summary>
    public static string Pack(string sql) => sql.Length <= MinInsertLength ? sql : new LongLists(sql).Rewrite();

    private string Rewrite()
    {
        var isScript = _tokens.Exists(token => _sql[token.Start] == ';');
        if (isScript || !TryMatchBrackets()) return _sql;
        var result = new StringBuilder();
        var copied = 0;
        var inserted = InsertedValues();
        var hasPivot = false;
        for (var i = 0; i < _tokens.Count; i++)
        {
            if (_sql.Length <= MinLength && i != inserted) continue;
            hasPivot |= Is(i, "PIVOT") || Is(i, "UNPIVOT");
            Replacement? packed = null;
            if (Is(i, "VALUES")) packed = Rows(i, isInserted: i == inserted);
            else if (Is(i, "(") && Is(i - 1, "IN") && !hasPivot) packed = InList(i);
            else if (Is(i, "[") && !Is(i - 1, "IN")) packed = ListConstant(i);
            if (packed is null) continue;
            result.Append(_sql, copied, _tokens[packed.First].Start - copied).Append(' ').Append(packed.Sql);
            copied = _tokens[packed.Last].End;
            i = packed.Last;
        }

        return copied == 0 ? _sql : result.Append(_sql, copied, _sql.Length - copied).ToString();
    }

    // Also false for what the parser rejects as too deep: each level of lists would copy those within it.
    private bool TryMatchBrackets()
    {
        var open = new Stack<int>();
        for (var i = 0; i < _tokens.Count && open.Count < SqlParser.MaxDepth; i++)
        {
            var first = _sql[_tokens[i].Start];
            if (first is '(' or '[' or '{') open.Push(i);
            else if (first is ')' or ']' or '}' && open.TryPop(out var opening)) _last[opening] = i;
        }

        return open.Count == 0;
    }

    // The VALUES that follows the target of an INSERT, perhaps in parentheses; -1 if there is none.
    private int InsertedValues()
    {
        var i = 0;
        while (i < _tokens.Count && !(Is(i, "INSERT") && Is(i + 1, "INTO"))) i = _last[i] + 1;
        for (; i < _tokens.Count && !Is(i, "SELECT") && !Is(i, "FROM") && !Is(i, "WITH"); i = _last[i] + 1)
        {
            var inner = i;
            while (Is(inner, "(")) inner++;
            if (Is(inner, "VALUES")) return inner;
        }

        return -1;
    }

    private Replacement? Rows(int keyword, bool isInserted)
    {
        var rows = new List<int>();
        for (var open = keyword + 1; Is(open, "(") && (rows.Count == 0 || Is(open - 1, ",")); open = _last[open] + 2) rows.Add(open);
        if (rows.Count < 2 || _last[rows[^1]] - keyword < MinTokens) return null;
        var last = _last[rows[^1]];
        isInserted = isInserted && Enumerable.Range(last + 1, _tokens.Count - last - 1).All(i => Is(i, ")") || Is(i, ","));
        if (!isInserted && _sql.Length <= MinLength) return null;
        var columns = Items(rows[0]).Select(_ => new PackedColumn()).ToList();
        foreach (var items in rows.Select(row => Items(row).ToList()))
        {
            if (items.Count != columns.Count || !columns.Zip(items).All(cell => cell.First.TryAdd(cell.Second, needsLiteral: false)))
                return null;
        }

        if (columns.Count == 0 || (!isInserted && columns.Exists(column => column.NeedsCoercion))) return null;
        var select = columns.Select((column, i) => isInserted && column.ShapeCount > 1
            ? $"{column.UnpackApart(Name(i))} AS \"{MixedColumn}{i}\"" : $"{column.Unpack(Name(i))} AS col{i}");
        var source = PackedValues.Select(columns.ConvertAll(column => column.Values));
        var names = string.Join(", ", columns.Select((_, i) => Name(i)));
        return new Replacement(keyword, last, $"SELECT {string.Join(", ", select)} FROM ({source}) AS \"$rows\"({names})");

        // A row may refer to the columns of an outer query.
        static string Name(int column) => $"\"$text{column}\"";
    }

    private Replacement? InList(int open)
    {
        if (Literals(open) is not { } items) return null;
        var source = PackedValues.Select([items.Values]);
        return new Replacement(open, _last[open], $"(SELECT {items.Unpack(PackedValues.Column(0))} FROM ({source}) AS items)");
    }

    private Replacement? ListConstant(int open)
    {
        if (Literals(open) is not { } items) return null;
        var list = $"list_transform({PackedValues.List(items.Values)}, lambda item: {items.Unpack("item")})";
        return new Replacement(Is(open - 1, "ARRAY") ? open - 1 : open, _last[open], list);
    }

    private PackedColumn? Literals(int open)
    {
        var tokens = _last[open] - open;
        if (tokens < MinTokens) return null;
        var column = new PackedColumn();
        if (!Items(open).All(item => column.TryAdd(item, needsLiteral: true))) return null;
        var needsOtherSide = Is(open - 1, "IN") && tokens < MinTokensOfUntyped && column.Values.All(MayBeNoText);
        return column.NeedsCoercion || (column is { HasUntyped: true, ShapeCount: 1 } && needsOtherSide) ? null : column;
    }

    // As numbers, times and UUIDs start.
    private static bool MayBeNoText(string? value) => value is null or [' ' or '-' or '+' or '.', ..] or "infinity"
        || (value is [var first, ..] && char.IsAsciiHexDigit(first));

    private IEnumerable<string> Items(int open)
    {
        for (var i = open + 1; i < _last[open]; i++)
        {
            var first = i;
            while (i < _last[open] && !Is(i, ",")) i = _last[i] + 1;
            yield return i == first ? "" : _sql[_tokens[first].Start.._tokens[i - 1].End];
        }
    }

    private bool Is(int index, string word) => index >= 0 && index < _tokens.Count
        && _sql.AsSpan(_tokens[index].Start.._tokens[index].End).Equals(word, StringComparison.OrdinalIgnoreCase);

    private sealed record Replacement(int First, int Last, string Sql);
}
