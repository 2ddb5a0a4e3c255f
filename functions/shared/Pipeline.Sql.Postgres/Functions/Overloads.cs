using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>One signature of a function or operator, and its translation.</summary>
/// <param name="Parameters">Its types. An unresolved one takes any argument.</param>
/// <param name="IsVariadic">Whether the last one repeats.</param>
/// <param name="Traits">How it is called.</param>
/// <param name="Translate">Gives the result; for a function that returns rows, the array of them.</param>
internal sealed record Overload(IReadOnlyList<SqlType> Parameters, bool IsVariadic, Traits Traits, Func<Call, Value> Translate)
{
    public SqlType ParameterAt(int index) => Parameters[Math.Min(index, Parameters.Count - 1)];
}

[Flags]
internal enum Traits
{
    None = 0,

    /// <summary>DuckDB has a function of this name with other results.</summary>
    Differs = 1,

    /// <summary>Its result need not be null if an argument is.</summary>
    TakesNulls = 2,

    /// <summary>It is an aggregate or window function.</summary>
    Aggregate = 4 | TakesNulls,
    ReturnsSet = 8,
}

/// <summary>
/// Collects overloads by their signatures, such as <c>ltrim rtrim(text, text?)</c>. A type with <c>?</c> is optional, one with <c>...</c>
/// repeats, and <c>|</c> gives choices. Of overloads that fit equally well, the first one is taken.
/// </summary>
internal sealed partial class Overloads
{
    public Dictionary<string, List<Overload>> ByName { get; } = [];

    /// <summary>Adds a function that DuckDB has with the same name and meaning.</summary>
    public void Same(string signature, SqlType result, Traits traits = Traits.None) =>
        Add(signature, call => Typed(call.Aggregate(call.Name, call.Arguments), result, call), traits);

    /// <summary>Adds one that is an expression over its arguments <c>$1</c> to <c>$9</c>.</summary>
    public void Add(string signature, SqlType result, string template, Traits traits = Traits.None)
    {
        var repeats = Placeholder().Matches(template).CountBy(match => match.Value).Any(uses => uses.Value > 1);
        Add(signature, call => Typed(repeats ? Lambdas.Let(call.Arguments, Fill) : Fill(call.Arguments), result, call), traits);

        string Fill(IReadOnlyList<Value> arguments) => Placeholder().Replace(template, match => arguments[match.Value[1] - '1'].Sql);
    }

    public void Add(string signature, Func<Call, Value> translate, Traits traits = Traits.None)
    {
        var parts = signature.TrimEnd(')').Split('(');
        foreach (var name in parts[0].Split(' '))
        {
            ByName.TryAdd(name, []);
            ByName[name].AddRange(Expand(parts[1]).Select(types => new Overload(types, parts[1].EndsWith('.'), traits, translate)));
        }
    }

    // DuckDB counts and measures in BIGINT. Other engines read a table's checks, so those stay plain.
    private static Value Typed(string sql, SqlType type, Call call) =>
        type.Kind == Kind.Int4 && !call.Context.DefinesColumns ? Value.Cast(sql, type) : new Value(sql, type);

    private static List<SqlType[]> Expand(string parameters)
    {
        List<SqlType[]> complete = [];
        List<SqlType[]> open = [[]];
        foreach (var parameter in parameters.Split(", ", StringSplitOptions.RemoveEmptyEntries))
        {
            if (parameter.EndsWith('?')) complete.AddRange(open);
            var choices = parameter.TrimEnd('?', '.').Split('|').Select(TypeOf);
            open = [.. open.SelectMany(types => choices.Select(choice => types.Append(choice).ToArray()))];
        }

        return [.. complete, .. open];
    }

    private static SqlType TypeOf(string name)
    {
        var scalar = name.StartsWith("any", StringComparison.Ordinal) ? SqlType.Unresolved
            : SqlType.Named(name.TrimEnd('[', ']')) ?? throw new ArgumentException($"There is no type {name}.", nameof(name));
        return name.EndsWith(']') ? SqlType.ArrayOf(scalar) : scalar;
    }

    [GeneratedRegex(@"\$[1-9]")]
    private static partial Regex Placeholder();
}
