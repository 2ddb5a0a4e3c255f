using System.Collections.Concurrent;

namespace Pipeline.Sql;

/// <summary>
/// C# functions that batch and stream queries can call. Register them at startup; they apply to the whole process. A function must be
/// deterministic and thread-safe, because tasks run in parallel and may run twice.
/// </summary>
public static class SqlFunctions
{
    private static readonly ConcurrentDictionary<string, UserFunction> s_all = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Tells whether the running work reads governed data, whose values must stay out of error messages.</summary>
    internal static Func<bool> IsConfidential { get; set; } = () => false;

    /// <summary>Adds a scalar function: <c>SELECT name(x)</c>.</summary>
    /// <param name="name">Its name in SQL: letters, digits and underscores.</param>
    /// <param name="function">
    /// A lambda or method with one to four parameters. If a parameter that is not nullable gets NULL, the result is NULL without a call.
    /// </param>
    /// <exception cref="ArgumentException">The name is taken, or SQL has no such types.</exception>
    public static void AddScalar(string name, Delegate function) => Add(new UserFunction(name, function, isTable: false));

    /// <summary>Adds a table function, which turns a row into any number of rows: <c>FROM t, name(t.x)</c>.</summary>
    /// <param name="name">Its name in SQL: letters, digits and underscores.</param>
    /// <param name="function">
    /// A lambda or method with one to four parameters that returns a sequence. Plain values become the column <c>value</c>, and the
    /// properties of a record become columns in snake case.
    /// </param>
    /// <exception cref="ArgumentException">The name is taken, or SQL has no such types.</exception>
    public static void AddTable(string name, Delegate function) => Add(new UserFunction(name, function, isTable: true));

    // An app may have had its own function before SQL got one of that name.
    internal static UserFunction? Find(ReadOnlySpan<char> name)
    {
        if (s_all.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var function)) return function;
        return name.StartsWith("st_", StringComparison.OrdinalIgnoreCase) ? SpatialFunctions.Find(name.ToString()) : null;
    }

    // A process may configure its app several times.
    private static void Add(UserFunction function)
    {
        if (FunctionCatalogue.Instance.All.Contains(function.Name) || s_all.GetOrAdd(function.Name, function).Method != function.Method)
            throw new ArgumentException($"SQL already has a function '{function.Name}'. Choose another name.");
    }
}
