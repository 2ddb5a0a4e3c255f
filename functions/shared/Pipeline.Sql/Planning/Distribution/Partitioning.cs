namespace Pipeline.Sql;

/// <summary>One argument of the hash that assigns rows to partitions.</summary>
/// <param name="Type">The type as which it is hashed.</param>
/// <param name="Values">
/// The expressions that have its value. One that maps to false may also be null in any partition, as after an outer join: that is
/// good enough for an equi-join, but not for grouping.
/// </param>
internal sealed record PartitionKey(string Type, IReadOnlyDictionary<SqlExpr, bool> Values)
{
    public PartitionKey(string type, SqlExpr value)
        : this(type, new Dictionary<SqlExpr, bool> { [value] = true })
    {
    }

    public PartitionKey With(IEnumerable<KeyValuePair<SqlExpr, bool>> values) =>
        new(Type, Values.Concat(values).GroupBy(value => value.Key).ToDictionary(same => same.Key, same => same.Any(v => v.Value)));
}

/// <summary>The hash partitioning of rows over tasks.</summary>
internal sealed record Partitioning(IReadOnlyList<PartitionKey> Keys)
{
    /// <summary>Whether rows with equal values of these expressions are in one partition.</summary>
    public bool Colocates(IReadOnlyList<SqlExpr> values) => Keys.All(key => values.Any(key.Values.GetValueOrDefault));

    /// <summary>For each of its keys, the join key whose left operand it is; null unless there is one for all.</summary>
    public List<JoinKey>? Match(IReadOnlyList<JoinKey> joinKeys)
    {
        var matched = Keys.Select(key => joinKeys.FirstOrDefault(joinKey => IsKey(key, joinKey))).OfType<JoinKey>().ToList();
        return matched.Count == Keys.Count ? matched : null;
    }

    /// <summary>Whether rows that match on these keys are in the same partition here, on the left, and on the right.</summary>
    public bool IsAlignedWith(Partitioning right, IReadOnlyList<JoinKey> joinKeys) => Keys.Count == right.Keys.Count
        && Keys.Zip(right.Keys).All(pair => joinKeys.Any(key => IsKey(pair.First, key) && IsKey(pair.Second, key.Swap())));

    /// <summary>The partitioning after some expressions got columns.</summary>
    public Partitioning Through(IReadOnlyList<Assignment> items) => Map(key => key.With(items
        .Where(item => key.Values.ContainsKey(item.Value))
        .Select(item => KeyValuePair.Create(SqlExpr.Of(item.Column), key.Values[item.Value]))));

    /// <summary>The partitioning as far as these columns show it.</summary>
    public Partitioning Only(IReadOnlyList<Assignment> items) =>
        Map(key => key with { Values = key.Values.Where(value => items.Any(item => item.Column == value.Key.AsColumn)).ToDictionary() });

    /// <summary>The partitioning after an inner join, which makes the right operands equal to the left ones.</summary>
    public Partitioning Equate(IReadOnlyList<JoinKey> joinKeys) => Map(key => key.With(joinKeys
        .Where(joinKey => !joinKey.IsCoerced && IsKey(key, joinKey))
        .SelectMany(joinKey => new[] { joinKey.Left, joinKey.Right }).Select(value => KeyValuePair.Create(value, true))));

    /// <summary>The partitioning of a side that an outer join pads with nulls. An expression may turn those into any value.</summary>
    public Partitioning Nullable() =>
        Map(key => key with { Values = key.Values.Keys.Where(v => v.AsColumn is not null).ToDictionary(v => v, _ => false) });

    /// <summary>The partitioning of rows that are partitioned in both of two aligned ways.</summary>
    public Partitioning Merge(Partitioning other) => new([.. Keys.Zip(other.Keys, (own, theirs) => own.With(theirs.Values))]);

    private static bool IsKey(PartitionKey key, JoinKey joinKey) =>
        key.Type == joinKey.Type && key.Values.TryGetValue(joinKey.Left, out var holdsForNulls) && (holdsForNulls || !joinKey.MatchesNulls);

    private Partitioning Map(Func<PartitionKey, PartitionKey> map) => new([.. Keys.Select(map)]);
}
