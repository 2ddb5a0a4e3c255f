using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Client;

/// <summary>A job spec. Derive from it for a job kind that has no built-in record: each property becomes a field, in camel case.</summary>
/// <param name="Kind">The kind of job, for example <c>training</c>.</param>
/// <param name="Name">The job's display name.</param>
public abstract record JobSpec(string Kind, string Name)
{
    private static readonly JsonSerializerOptions s_written = new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <summary>The job's id, unique within the app; null to generate one.</summary>
    public string? Id { get; init; }

    internal byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, GetType(), s_written);
}

/// <summary>A batch job: one SQL query over datasets.</summary>
/// <param name="Name">The job's display name.</param>
/// <param name="Query">One DuckDB SELECT.</param>
/// <param name="Tables">Maps the table names in the query to datasets.</param>
public sealed record BatchSpec(string Name, string Query, IReadOnlyDictionary<string, string> Tables) : JobSpec("batch", Name)
{
    /// <summary>Values for the query's parameters: the key <c>day</c> binds <c>$day</c>.</summary>
    public IReadOnlyDictionary<string, object?>? Parameters { get; init; }

    /// <summary>A dataset to write in addition to the job's result.</summary>
    public DatasetOutput? Output { get; init; }
}

/// <summary>A dataset that a job writes.</summary>
/// <param name="Dataset">The dataset name.</param>
/// <param name="PartitionBy">The Hive partition columns, outermost first.</param>
public sealed record DatasetOutput(string Dataset, IReadOnlyList<string>? PartitionBy = null);
