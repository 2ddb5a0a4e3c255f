using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>What a task made of its rows.</summary>
/// <param name="Pieces">The samples of each training shard, by its name.</param>
/// <param name="Validation">The samples of each part of the validation data, by its number.</param>
/// <param name="Count">How many training samples there are.</param>
/// <param name="Sums">The sum of each numeric feature's distances from its origin over these, then of the label's.</param>
/// <param name="Squares">The sum of the squares of these distances.</param>
/// <param name="BytesRead">Bytes of storage that were read.</param>
public sealed record DataReport(
    IReadOnlyDictionary<string, DataPiece> Pieces, IReadOnlyDictionary<string, DataPiece> Validation, long Count, IReadOnlyList<double> Sums, IReadOnlyList<double> Squares, long BytesRead)
{
    /// <summary>What <see cref="Sums"/> and <see cref="Squares"/> count from: a value of the task's own, as the squares of large numbers that
    /// lie close together leave nothing of their differences. Null, in reports of version 1.0.0, for 0.</summary>
    public IReadOnlyList<double>? Origins { get; init; }

    /// <summary>How often each text of each feature occurs among the training samples; null where there are only numbers.</summary>
    public IReadOnlyList<IReadOnlyDictionary<string, long>>? Texts { get; init; }

    /// <summary>The text features of which <see cref="Texts"/> has only a sample; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<int>? SampledTexts { get; init; }

    /// <summary>How many training samples there are of each class; null unless the spec lists the classes.</summary>
    public IReadOnlyList<long>? Classes { get; init; }

    /// <summary>
    /// The least and the greatest value of each numeric feature; null where it has none, and in reports of earlier versions.
    /// </summary>
    [JsonInclude]
    internal IReadOnlyList<double[]?>? Ranges { get; init; }

    /// <summary>The images that were left out; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SkippedImages? Skipped { get; init; }

    /// <summary>How many training samples lack each feature; null for none.</summary>
    public IReadOnlyList<long>? Missing { get; init; }

    /// <summary>If classes are inferred: the number of training samples for each label, 0 for one that only validation samples have.
    /// Otherwise null, also if the labels cannot be classes.</summary>
    public IReadOnlyDictionary<string, long>? Labels { get; init; }
}
