namespace Pipeline.Sql;

/// <summary>Splits an ALTER TABLE into a statement for each of its actions. Staged together, they commit as one version.</summary>
internal static class AlterActions
{
    /// <summary>The statements; none for other SQL, or for SQL whose error the app is to report.</summary>
    public static List<string> Split(string sql)
    {
        var tokens = new SqlTokens(sql);
        if (!tokens.Accept("ALTER TABLE")) return [];
        try
        {
            tokens.Accept("IF EXISTS");
            tokens.Accept("ONLY");
            tokens.QualifiedName();
            var head = sql[..tokens.Offset];
            var actions = tokens.Items(() => tokens.Until("an action", ",").Text);
            if (!tokens.AtEnd || !actions.TrueForAll(action => SqlTokens.StartsWith(action, "ADD", "DROP", "ALTER"))) return [];
            return actions.ConvertAll(action => $"{head} {action}");
        }
        catch (SqlException)
        {
            return [];
        }
    }
}
