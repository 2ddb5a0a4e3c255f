namespace Pipeline.Sql.Postgres;

/// <summary>The parameters of a statement that is described. As in PostgreSQL, each gets the type that its first use needs.</summary>
internal sealed class ParameterList(IReadOnlyList<string>? declared)
{
    private readonly List<SqlType> _types = [.. (declared ?? []).Select(Declared)];

    public Value Use(int number)
    {
        if (declared is null) throw SqlParameters.WithoutValue(SqlText.Number(number));
        while (_types.Count < number) _types.Add(SqlType.Unknown);
        var type = _types[number - 1];
        // The scale of a numeric parameter is that of each value.
        return Value.Null(type.Kind == Kind.Numeric ? SqlType.Decimal(1, 0) : type) with { Parameter = number };
    }

    public void Infer(int number, SqlType type)
    {
        if (_types[number - 1].Kind == Kind.Unknown) _types[number - 1] = type;
    }

    public List<string> Types() => _types.ConvertAll(type => type.Kind == Kind.Approximate ? SqlType.StoredNumeric.DuckDb : type.DuckDb);

    private static SqlType Declared(string name)
    {
        if (name.Length == 0) return SqlType.Unknown;
        return DuckDbType.Parse(name).IsWellFormed ? SqlType.FromDuckDb(name)
            : throw Errors.Invalid($"'{Errors.Shorten(name)}' is not the name of a type.");
    }
}
