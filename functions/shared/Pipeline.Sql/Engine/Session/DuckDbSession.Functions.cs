namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    // To define a function takes up to a millisecond, so a database gets each one with the first statement that may call it.
    private void DefineFunctions(string sql)
    {
        foreach (var (name, define) in FunctionsOf(sql)) Define(name, () => define(this));
    }

    private static List<(string Name, Action<DuckDbSession> Define)> FunctionsOf(string sql)
    {
        var found = new List<(string, Action<DuckDbSession>)>();
        var macros = SparkDialect.Macros.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var open = sql.IndexOf('(', StringComparison.Ordinal); open >= 0; open = sql.IndexOf('(', open + 1))
        {
            var before = sql.AsSpan(0, open).TrimEnd().TrimEnd('"');
            var start = before.Length;
            while (start > 0 && (char.IsAsciiLetterOrDigit(before[start - 1]) || before[start - 1] == '_')) start--;
            if (macros.TryGetValue(before[start..], out var macro)) found.Add((before[start..].ToString(), own => own.Execute(macro)));
            else if (SqlFunctions.Find(before[start..]) is { } function) found.Add((function.Name, function.Define));
        }

        return found;
    }

    private void Define(string name, Action define)
    {
        // Added first, because Execute comes back here.
        if (!Database.Functions.Add(name)) return;
        try
        {
            // A function joins the transaction of an unfinished statement, and is rolled back with it. This ends that statement.
            Execute("SELECT 1");
            define();
            _catalogChanges++;
        }
        catch
        {
            Database.Functions.Remove(name);
            throw;
        }
    }
}
