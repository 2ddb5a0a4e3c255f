namespace Pipeline.Sql.Postgres;

/// <summary>A call of a function or operator whose arguments have the types of its overload.</summary>
internal sealed record Call(string Name, IReadOnlyList<Value> Arguments, TranslationContext Context, CallClauses Clauses)
{
    public int Count => Arguments.Count;

    public Casts Casts => Context.Casts;

    public Zone Zone => Context.Zone;

    public Value this[int index] => Arguments[index];

    /// <summary>A function or operator as messages name it.</summary>
    public static string Describe(string name) => char.IsAsciiLetterLower(name[0]) ? $"{name}()" : $"The operator {name}";

    /// <summary>The text of an argument that the translation depends on.</summary>
    /// <param name="index">Its position.</param>
    /// <param name="fallback">Stands for a null, for a parameter that is only described, and for an argument that is left out.</param>
    public string Constant(int index, string fallback)
    {
        if (index >= Count || this[index].IsNull) return fallback;
        return this[index].Constant
            ?? throw Errors.Unsupported($"{Describe(Name)} with a computed value as argument {index + 1}",
                "Use a constant or a parameter.");
    }

    /// <summary>A DuckDB aggregate or window function with the clauses of this call.</summary>
    public string Aggregate(string function, params IEnumerable<object> arguments) => Clauses.Print(function, string.Join(", ", arguments));

    /// <summary>Another function of PostgreSQL.</summary>
    public Value Invoke(string function, params IReadOnlyList<Value> arguments) => FunctionTable.Apply(function, arguments, Context);

    /// <summary>Records that DuckDB's function of this name has another result.</summary>
    public void Differs() => Context.Differs($"{Describe(Name)} has other rules");
}
