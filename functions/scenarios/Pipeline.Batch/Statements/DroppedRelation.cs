using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A table or a view that a statement drops.</summary>
/// <param name="Name">Its dataset.</param>
/// <param name="TableId">The id that it had when the statement was planned; null without a log.</param>
internal sealed record DroppedRelation(string Name, string? TableId)
{
    public static DroppedRelation Of(Relation relation) => new(relation.Name, relation.Table?.Metadata.Id);
}
