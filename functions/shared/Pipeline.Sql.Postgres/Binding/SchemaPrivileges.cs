namespace Pipeline.Sql.Postgres;

/// <summary>
/// In PostgreSQL, the privileges on a schema are USAGE and CREATE, and neither they nor owning it give a right to rows. In Pipeline, ALL
/// and ownership extend to its tables. SELECT and MODIFY on a schema are not PostgreSQL's, so they keep their meaning.
/// </summary>
internal static class SchemaPrivileges
{
    /// <summary>The translation of GRANT ALL ON SCHEMA; null for a statement that means the same in both.</summary>
    /// <exception cref="SqlException">The statement has no equivalent.</exception>
    public static string? Translate(TokenCursor tokens)
    {
        if (tokens.At("alter schema") && tokens.Symbol(3) == "owner")
        {
            throw Errors.Unsupported("ALTER SCHEMA … OWNER TO in PostgreSQL's dialect",
                "Here a schema's owner may read all of its tables. If you mean that, run the statement with 'pipeline query'.");
        }

        if (tokens.Symbol() is not ("grant" or "revoke")) return null;
        var head = Enumerable.Range(0, tokens.Count).Select(tokens.Symbol).TakeWhile(symbol => symbol != "on").ToList();
        // A table may be called schema.
        var isOnSchema = tokens.Symbol(head.Count + 1) == "schema" && tokens.Symbol(head.Count + 2) is not ("to" or "from" or ".");
        if (!isOnSchema || !head.Contains("all")) return null;
        if (head[0] == "revoke") throw Errors.Unsupported("REVOKE ALL ON SCHEMA in PostgreSQL's dialect", AccessParser.HowToRevokeRows);
        return head is [_, "all"] or [_, "all", "privileges"]
            ? $"GRANT USAGE, CREATE {tokens.Text(head.Count, tokens.Count)}"
            : throw Errors.Invalid("ALL cannot be listed with other privileges.");
    }
}
