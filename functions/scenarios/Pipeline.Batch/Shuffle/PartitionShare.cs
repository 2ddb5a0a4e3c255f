using System.Text.Json.Serialization;

namespace Pipeline.Batch;

/// <summary>What a task reads of a partition: all of it, or a part of one table's rows and all of the others'.</summary>
/// <param name="Partition">The partition's number.</param>
/// <param name="Sliced">The name of the table that it reads a part of; null for none.</param>
/// <param name="First">The first of the tasks whose rows of that table it reads.</param>
/// <param name="Count">How many of them.</param>
public sealed record PartitionShare(
    int Partition,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Sliced = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int First = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count = 0)
{
    /// <summary>Whether it has the rows that a task has dealt out of a table.</summary>
    internal bool Has(string name, int task) => name != Sliced || (task >= First && task < First + Count);
}
