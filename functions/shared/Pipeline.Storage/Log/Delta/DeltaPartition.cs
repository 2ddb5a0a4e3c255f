namespace Pipeline.Storage;

/// <summary>The partition of a file that DuckDB has written.</summary>
internal static class DeltaPartition
{
    /// <summary>The values of the partition columns, as the log has them: a time is in UTC there, without saying so.</summary>
    public static Dictionary<string, string?> ValuesOf(IReadOnlyDictionary<string, string?> partition, IReadOnlyList<string> partitionBy) =>
        partitionBy.ToDictionary(
            p => p,
            p => partition.FirstOrDefault(v => string.Equals(v.Key, p, StringComparison.OrdinalIgnoreCase)).Value is { } value
                ? value.Length > 19 && value[10] == ' ' && value.EndsWith("+00", StringComparison.Ordinal) ? value[..^3] : value
                : null);
}
