namespace Pipeline.Sql;

/// <summary>What happens to rows that violate a <see cref="DataCheck"/>. Tables store these numbers.</summary>
internal enum CheckAction
{
    /// <summary>Nothing is written.</summary>
    Fail = 0,

    /// <summary>They are written, and counted.</summary>
    Warn = 1,

    /// <summary>They are written to another table.</summary>
    Quarantine = 2,
}

/// <summary>A rule for the rows of a table, written like a constraint of SQL. As there, a null passes unless the rule names it.</summary>
/// <param name="Text">The rule as it was written, without its action.</param>
internal sealed record DataCheck(string Text)
{
    /// <summary>The name of the checked table in <see cref="Violations"/>.</summary>
    public const string Checked = "checked rows";

    /// <summary>The name of <see cref="Parent"/> there.</summary>
    public const string Referenced = "referenced rows";

    private const string OnViolation = "ON VIOLATION";

    /// <summary>For <c>a REFERENCES t (b)</c>, the table <c>t</c>.</summary>
    public string? Parent { get; private init; }

    public CheckAction Action { get; private init; }

    private List<string>? Key { get; init; }

    private string? ParentColumn { get; init; }

    /// <summary>Parses <c>UNIQUE (a, b)</c>, <c>a REFERENCES t (b)</c> or a condition, and then an optional action.</summary>
    /// <exception cref="SqlException">It is none of them.</exception>
    public static DataCheck Parse(string text)
    {
        var (tokens, check) = (new SqlTokens(text), new DataCheck(text));
        if (tokens.Accept("UNIQUE"))
        {
            check = check with { Key = tokens.List(tokens.ColumnName) };
        }
        else if (tokens.Peek(1) == "REFERENCES")
        {
            var column = tokens.ColumnName();
            tokens.Skip();
            check = check with { Key = [column], Parent = tokens.TableName() };
            if (tokens.Accept("("))
            {
                check = check with { ParentColumn = tokens.ColumnName() };
                tokens.Expect(")");
            }
        }
        else
        {
            tokens.Until("a condition", OnViolation);
        }

        if (tokens.At(OnViolation)) check = check with { Text = text[..tokens.Offset], Action = ParseAction(tokens) };
        if (check.Action == CheckAction.Quarantine && (check.Key is not null || check.HasAggregates() || check.HasSubquery()))
            throw tokens.Error("Only a condition on each row by itself can set rows aside. Write ON VIOLATION WARN or FAIL.");
        return tokens.AtEnd ? check : throw tokens.Unexpected("the end of the check");
    }

    /// <summary>Consumes <c>ON VIOLATION …</c>, if that comes next.</summary>
    public static CheckAction ParseAction(SqlTokens tokens)
    {
        if (!tokens.Accept(OnViolation) || tokens.Accept("FAIL")) return CheckAction.Fail;
        if (tokens.Accept("WARN")) return CheckAction.Warn;
        return tokens.Accept("QUARANTINE") ? CheckAction.Quarantine : throw tokens.Unexpected("FAIL, WARN or QUARANTINE");
    }

    /// <summary>A check as specs and views store it.</summary>
    public static string WithAction(string rule, CheckAction action) =>
        action == CheckAction.Fail ? rule : $"{rule} {OnViolation} {action.ToString().ToUpperInvariant()}";

    /// <summary>A query with a description and the number of the violations; it has no row if there are none.</summary>
    public string Violations(IReadOnlyList<ColumnSchema> columns)
    {
        if (HasAggregates())
        {
            return "SELECT 'the table as a whole' AS violations, 1 AS number "
                + $"FROM (SELECT (\n{Text}\n) AS holds FROM {SqlText.Name(Checked)} c) WHERE NOT holds";
        }

        var shown = Key ?? [.. columns.Select(column => column.Name).Where((name, i) => i == 0 || SqlTokens.Mentions(Text, name))];
        var names = shown.Select(name => $"c.{SqlText.Name(name)}").ToList();
        var values = shown.Zip(names, (name, value) =>
            $"{SqlText.Literal($"{name} = ")} || coalesce(left(CAST({value} AS VARCHAR), 40), 'NULL')");
        var hasKey = $"WHERE {string.Join(" AND ", names.Select(name => $"{name} IS NOT NULL"))}";
        var (rest, what) = Key is null ? ($"WHERE NOT (\n{Text}\n)", "row")
            : Parent is null ? ($"{hasKey} GROUP BY {string.Join(", ", names)} HAVING count(*) > 1", "key")
            : ($"ANTI JOIN {SqlText.Name(Referenced)} p ON {names[0]} = p.{SqlText.Name(ParentColumn ?? Key[0])} {hasKey}", "row");
        return $"SELECT count(*) || if(count(*) = 1, ' {what}: ', ' {what}s, such as ') || min(shown) AS violations, count(*) AS number "
            + $"FROM (SELECT concat_ws(', ', {string.Join(", ", values)}) AS shown FROM {SqlText.Name(Checked)} c {rest}) "
            + "HAVING count(*) > 0";
    }

    private bool HasSubquery() => SqlTokens.Contains(Text, "SELECT");

    private bool HasAggregates()
    {
        for (var tokens = new SqlTokens(Text); Key is null && !tokens.AtEnd && !tokens.At("SELECT"); tokens.Skip())
        {
            if (tokens.Peek(1) == "(" && FunctionCatalogue.Instance.Aggregates.Contains(tokens.Peek().ToLowerInvariant())) return true;
        }

        return false;
    }
}
