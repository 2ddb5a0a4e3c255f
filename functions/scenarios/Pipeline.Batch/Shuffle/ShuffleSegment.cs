using System.Globalization;
using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>The rows of one partition in a shuffle object: a whole Parquet file within it.</summary>
/// <param name="Partition">What the rows have in common: columns and their values as text.</param>
/// <param name="Rows">How many rows.</param>
/// <param name="Offset">The first byte's place behind the index.</param>
/// <param name="Length">How many bytes.</param>
/// <param name="Checksum">Their CRC-32C.</param>
internal sealed record ShuffleSegment(IReadOnlyDictionary<string, string?> Partition, long Rows, long Offset, long Length, uint Checksum)
{
    /// <summary>The object that holds it.</summary>
    [JsonIgnore]
    public ShuffleObject? Object { get; init; }

    /// <summary>The number of the partition, where rows were dealt out by number.</summary>
    [JsonIgnore]
    public int Number => int.Parse(Partition[SplitNames.PartitionNumber]!, CultureInfo.InvariantCulture);

    /// <summary>The place at which the rows begin, where they were cut by the order of the result.</summary>
    [JsonIgnore]
    public string First => Partition[SplitNames.First]!;
}

/// <summary>An object with the rows that one task gives to those of later stages.</summary>
/// <param name="Task">The task.</param>
/// <param name="DataAt">Where the segments begin, behind the index.</param>
internal sealed record ShuffleObject(BatchTaskRef Task, long DataAt);
