namespace Pipeline.Sql;

/// <summary>Parses the statements about grants and owners.</summary>
internal sealed class AccessParser(SqlTokens tokens)
{
    public const string HowToRevokeRows =
        "To take away the right to rows, write REVOKE SELECT ON a table or ON SCHEMA. To stop writing and creating, revoke MODIFY.";

    // ALTER MATERIALIZED VIEW db . schema . name
    private const int MaxTokensBeforeOwner = 8;

    private static readonly (string Words, SecurableType Type)[] s_types =
    [
        ("TABLE", SecurableType.Table), ("VIEW", SecurableType.Table), ("MATERIALIZED VIEW", SecurableType.Table),
        ("SCHEMA", SecurableType.Schema), ("MODEL", SecurableType.Model), ("CONNECTION", SecurableType.Connection),
        ("SOURCE", SecurableType.Table), ("SINK", SecurableType.Table),
    ];

    /// <summary>The statement; null if another kind comes next.</summary>
    public UntargetedStatement? Statement()
    {
        if (tokens.Peek() is AccessStatement.Grant or AccessStatement.Revoke && tokens.Peek(1) is "USAGE" or "CREATE") return SchemaUsage();
        if (tokens.Accept(AccessStatement.Grant)) return GrantOrRevoke(AccessStatement.Grant, "TO");
        if (tokens.Accept(AccessStatement.Revoke)) return GrantOrRevoke(AccessStatement.Revoke, "FROM");
        if (!IsAtOwnerChange()) return null;
        tokens.Expect("ALTER");
        var on = Object();
        tokens.Expect("OWNER TO");
        return new AccessStatement(AccessStatement.SetOwner, on, [], [Principal()]);
    }

    /// <summary>The query; null if another kind comes next.</summary>
    public ShowGrants? Show()
    {
        if (!tokens.Accept("SHOW GRANTS")) return null;
        var on = tokens.Accept("ON") ? Object() : null;
        var to = tokens.Accept("TO") || tokens.Accept("FOR") ? Principal() : null;
        return tokens.AtEnd ? new ShowGrants(on, to) : throw tokens.Unexpected("ON, TO or the end of the statement");
    }

    // A column that is renamed may be called owner.
    private bool IsAtOwnerChange() => Array.Exists(s_types, type => tokens.At($"ALTER {type.Words}"))
        && Enumerable.Range(1, MaxTokensBeforeOwner).TakeWhile(i => tokens.Peek(i) != "RENAME")
            .Any(i => tokens.Peek(i) == "OWNER" && tokens.Peek(i + 1) == "TO");

    private AccessStatement GrantOrRevoke(string operation, string preposition)
    {
        var privileges = tokens.Items(NextPrivilege);
        if (tokens.At("(")) throw tokens.Unsupported("A grant on columns", "Grant SELECT on a view that has only those columns.");
        tokens.Expect("ON");
        var on = Object();
        if (tokens.At(",")) throw tokens.Unsupported("A list of objects", "Write a statement for each, or name their schema.");
        tokens.Expect(preposition);
        var principals = tokens.Items(Principal);
        if (tokens.At("WITH")) throw tokens.Unsupported("WITH GRANT OPTION", "Grant ALL, which includes the right to grant.");
        return new AccessStatement(operation, on, [.. privileges.Distinct()], principals);
    }

    // Dumps of PostgreSQL have these. To skip a REVOKE would leave open what it is meant to close.
    private NoticeStatement SchemaUsage()
    {
        if (tokens.Accept(AccessStatement.Revoke)) throw tokens.Unsupported($"REVOKE {tokens.Peek()}", HowToRevokeRows);
        tokens.Expect(AccessStatement.Grant);
        var hasNoOthers = tokens.Items(() => tokens.Accept("USAGE") || tokens.Accept("CREATE")).TrueForAll(isKnown => isKnown);
        if (!hasNoOthers || !tokens.Accept("ON SCHEMA")) throw tokens.Unsupported("This privilege", "Write SELECT, MODIFY or ALL.");
        tokens.Items(() => tokens.Name("a schema"));
        tokens.Expect("TO");
        tokens.Items(Principal);
        tokens.Accept("WITH GRANT OPTION");
        return new NoticeStatement(AccessStatement.Grant, "PostgreSQL's privileges on a schema give no right to rows. "
            + "To grant rows, write GRANT SELECT ON a table, or ON SCHEMA for all of its tables. MODIFY allows writing and creating them");
    }

    private Privilege NextPrivilege()
    {
        if (tokens.Accept("SELECT")) return Privilege.Select;
        if (tokens.Accept("MODIFY")) return Privilege.Modify;
        if (tokens.Accept("ALL PRIVILEGES") || tokens.Accept("ALL")) return Privilege.All;
        throw tokens.AtName
            ? tokens.Unsupported($"The privilege {tokens.Peek()}", "Write SELECT, MODIFY or ALL. For members, see 'pipeline groups'.")
            : tokens.Unexpected("SELECT, MODIFY or ALL");
    }

    private Securable Object()
    {
        if (tokens.At("ALL TABLES"))
            throw tokens.Unsupported("ALL TABLES IN SCHEMA", "Write ON SCHEMA with SELECT or MODIFY, which covers later tables too.");
        // A table may be called model.
        var isName = tokens.Peek(1) is "TO" or "FROM" or "FOR" or "." or "";
        var type = isName ? SecurableType.Table : Array.Find(s_types, one => tokens.Accept(one.Words)).Type;
        return new Securable(type, type == SecurableType.Table ? tokens.TableName() : tokens.Name("a name"));
    }

    private string Principal()
    {
        if (tokens.Accept("GROUP")) return $"group:{tokens.Name("a group")}";
        return tokens.Accept("USER") ? $"user:{tokens.Name("a user")}" : tokens.Name("a user or a group");
    }
}
