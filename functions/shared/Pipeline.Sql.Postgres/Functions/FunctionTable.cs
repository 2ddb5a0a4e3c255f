using System.Collections.Frozen;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// The functions and operators of PostgreSQL that have a translation. Every name that both PostgreSQL and DuckDB know is in here, with
/// overloads or without, so that none of them reaches DuckDB unchecked.
/// </summary>
internal static class FunctionTable
{
    private static readonly FrozenSet<string> s_rejected = TokenCursor.Words(
        "bit_count get_bit set_bit enum_first enum_last enum_range like_escape current_time version current_database current_catalog "
        + "current_schema current_role user pg_timezone_names");

    private static readonly Dictionary<string, List<Overload>> s_overloads = Load();

    public static bool Has(string name) => s_overloads.ContainsKey(name) || s_rejected.Contains(name);

    public static bool ReturnsSet(string name) => s_overloads.GetValueOrDefault(name)?[0].Traits.HasFlag(Traits.ReturnsSet) == true;

    /// <summary>Whether an overload takes exactly these types.</summary>
    public static bool HasExactly(string name, params Kind[] kinds) =>
        s_overloads.GetValueOrDefault(name)?.Exists(overload => overload.Parameters.Select(type => type.Kind).SequenceEqual(kinds)) == true;

    /// <summary>Translates a call by the overload with the most arguments that need no conversion.</summary>
    public static Value Apply(string name, IReadOnlyList<Value> arguments, TranslationContext context, CallClauses? clauses = null)
    {
        clauses ??= CallClauses.None;
        if (arguments is [var first, ..] && PaddedText.IsSeenBy(name)) arguments = [PaddedText.Pad(first), .. arguments.Skip(1)];
        var candidates = (s_overloads.GetValueOrDefault(name) ?? []).FindAll(overload => Takes(overload, arguments));
        var isUndecided = candidates.Count != 1 && arguments.Any(argument => argument.Kind == Kind.Unresolved);
        if (isUndecided && char.IsLetter(name[0]) && FunctionCatalogue.Instance.All.Contains(name))
            return new Value(clauses.Print(SqlText.Name(name), string.Join(", ", arguments)), SqlType.Unresolved);
        var best =
            candidates.MaxBy(overload => arguments.Where((argument, i) => argument.Type.Base.Kind == overload.ParameterAt(i).Kind).Count())
            ?? throw NoOverload(name, arguments);
        if (clauses != CallClauses.None && !best.Traits.HasFlag(Traits.Aggregate))
            throw Errors.Invalid($"{name}() is no aggregate or window function, so it takes no DISTINCT, ORDER BY, FILTER or OVER.");
        var call = new Call(name, [.. arguments.Select((argument, i) => Pass(argument, best.ParameterAt(i), context))], context, clauses);
        if (best.Traits.HasFlag(Traits.Differs)) call.Differs();
        var result = best.Translate(call);
        if (best.Traits.HasFlag(Traits.TakesNulls) || !arguments.Any(argument => argument.IsNull)) return result;
        // The other arguments stay, as they may be aggregates or return rows.
        var others = call.Arguments.Where(argument => !argument.IsConstant).Select(argument => $"{argument} IS NULL").ToList();
        var nothing = Value.Null(result.Type);
        return others.Count == 0 ? nothing : new Value($"CASE WHEN {string.Join(" OR ", others)} THEN {nothing} END", result.Type);
    }

    private static bool Takes(Overload overload, IReadOnlyList<Value> arguments)
    {
        var hasCount = overload.IsVariadic
            ? arguments.Count >= overload.Parameters.Count - 1 : arguments.Count == overload.Parameters.Count;
        return hasCount && arguments.Index().All(argument => Fits(argument.Item.Type, overload.ParameterAt(argument.Index)));
    }

    // Files have BIGINT columns where a table of PostgreSQL would have integers, so these are taken, too.
    private static bool Fits(SqlType argument, SqlType parameter) =>
        parameter.Kind == Kind.Unresolved
        || (parameter.Element?.Kind == Kind.Unresolved && argument.Kind == Kind.Array)
        || (parameter.Kind == Kind.Int4 && argument.Kind == Kind.Int8)
        || Casts.IsImplicit(argument, parameter);

    private static Value Pass(Value argument, SqlType parameter, TranslationContext context)
    {
        var isGeneric = parameter.Element?.Kind == Kind.Unresolved || (parameter.IsJson && argument.Type.IsJson);
        return isGeneric ? argument : context.Casts.To(argument, parameter);
    }

    private static SqlException NoOverload(string name, IReadOnlyList<Value> arguments)
    {
        var feature = Call.Describe(name);
        if (!s_overloads.TryGetValue(name, out var overloads)) return Errors.Unsupported(feature, "The manual lists the supported ones.");
        var known = overloads.Take(8).Select(overload => Types(overload.Parameters)).Distinct();
        return Errors.Unsupported($"{feature} with {Types(arguments.Select(argument => argument.Type))}",
            $"It takes {string.Join(", ", known)}.");

        static string Types(IEnumerable<SqlType> types) =>
            $"({string.Join(", ", types.Take(10).Select(type => type.Name.Replace("unresolved", "any", StringComparison.Ordinal)))})";
    }

    private static Dictionary<string, List<Overload>> Load()
    {
        var overloads = new Overloads();
        Conditionals.AddTo(overloads);
        MathFunctions.AddTo(overloads);
        StringFunctions.AddTo(overloads);
        PatternFunctions.AddTo(overloads);
        TimeOperators.AddTo(overloads);
        TimeFunctions.AddTo(overloads);
        TimeFields.AddTo(overloads);
        TimeFormats.AddTo(overloads);
        NumberFormat.AddTo(overloads);
        ArrayFunctions.AddTo(overloads);
        JsonFunctions.AddTo(overloads);
        JsonBuilders.AddTo(overloads);
        Aggregates.AddTo(overloads);
        return overloads.ByName;
    }
}
