using Npgsql;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>Runs the same SQL on PostgreSQL and through the endpoint, and counts the outcomes.</summary>
internal sealed class Differential(NpgsqlConnection postgres, NpgsqlConnection pipeline)
{
    private const int ExpressionsPerQuery = 8;

    public int Equal { get; private set; }

    /// <summary>How many statements PostgreSQL has rejected.</summary>
    public int Invalid { get; private set; }

    public List<string> Refused { get; } = [];

    /// <summary>Statements with another result, or with an internal error.</summary>
    public List<string> Different { get; } = [];

    public static string Select(string type, IEnumerable<string> expressions) => type switch
    {
        "query" => expressions.Single(),
        "aggregate" => $"select {string.Join(", ", expressions)} from t group by w order by w",
        _ => $"select {string.Join(", ", expressions)} from t order by t.k",
    };

    /// <summary>Checks expressions of a type of the grammar, several in a query while they are equal.</summary>
    public async Task CheckAsync(string type, IEnumerable<string> expressions)
    {
        var valid = new List<string>();
        foreach (var expression in expressions)
        {
            var sql = Select(type, [expression]);
            if (type == "query" || (await SqlResult.OfAsync(postgres, sql)).Error is not null) await CheckAsync(sql);
            else valid.Add(expression);
        }

        foreach (var batch in valid.Chunk(ExpressionsPerQuery))
        {
            var sql = Select(type, batch);
            if ((await SqlResult.OfAsync(pipeline, sql)).DifferenceFrom(await SqlResult.OfAsync(postgres, sql)) is null)
            {
                Equal += batch.Length;
                continue;
            }

            var failures = Refused.Count + Different.Count;
            foreach (var expression in batch) await CheckAsync(Select(type, [expression]));
            if (Refused.Count + Different.Count == failures) await CheckAsync(sql);
        }
    }

    public async Task CheckAsync(string sql)
    {
        var expected = await SqlResult.OfAsync(postgres, sql);
        var actual = await SqlResult.OfAsync(pipeline, sql);
        if (actual.Error is { SqlState: PostgresErrorCodes.InternalError }) Different.Add($"{sql}\n    {actual.Error.MessageText}");
        else if (expected.Error is not null) Invalid++;
        else if (actual.Error is { } refusal) Refused.Add($"{sql}\n    {refusal.MessageText}");
        else if (actual.DifferenceFrom(expected) is { } difference) Different.Add($"{sql}\n    {difference}");
        else Equal++;
    }

    public override string ToString() =>
        $"{Equal} equal, {Refused.Count} refused, {Different.Count} different, {Invalid} rejected by PostgreSQL";
}
