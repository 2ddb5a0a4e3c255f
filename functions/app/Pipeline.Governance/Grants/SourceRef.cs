using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>An edge of the lineage: something that data was read from.</summary>
/// <param name="Subject">Its name when it was read.</param>
/// <param name="TableId">The table that had the name; null if that is unknown.</param>
/// <param name="Since">Without an id, all that has had the name since this time is meant.</param>
/// <param name="ReadBy">The user who read it with the rights of a view's owner; null if no such rights were needed.</param>
internal sealed record SourceRef(string Subject, string? TableId = null, DateTimeOffset Since = default, string? ReadBy = null)
{
    /// <inheritdoc cref="DataSource.Through"/>
    public ViewPath? Through { get; init; }

    /// <inheritdoc cref="DataSource.EndedAt"/>
    public long? EndedAt { get; init; }

    /// <summary>Set if it leads to a <see cref="Predecessor"/>.</summary>
    public TableMove? Move { get; init; }

    /// <summary>Whether its reader has listed all that it had been made from.</summary>
    public bool IsVersioned { get; init; }

    /// <inheritdoc cref="DataSource.EarliestReadAt"/>
    public DateTimeOffset? ReadAt { get; init; }

    /// <summary>If it follows a rename, the subject that was read; otherwise null.</summary>
    [JsonIgnore]
    public string? RenamedFrom { get; init; }

    /// <summary>Which of its versions were read.</summary>
    [JsonIgnore]
    public VersionScope Versions { get; init; } = VersionScope.All;

    /// <summary>The owner of the job or the model that has read it. They had the right to whichever version that was.</summary>
    [JsonIgnore]
    public string? UsedBy { get; init; }

    /// <summary>For a job, the earliest time whose rows it may show; null for other readers.</summary>
    [JsonIgnore]
    public DateTimeOffset? QuotedAt { get; init; }

    /// <summary>If any version since some time may have been read, that time; otherwise null.</summary>
    [JsonIgnore]
    public DateTimeOffset? AnyVersionSince => Versions == VersionScope.All ? QuotedAt ?? ReadAt : null;

    /// <summary>Only what has the name now.</summary>
    public static SourceRef Current(string subject) => new(subject, Since: DateTimeOffset.MaxValue) { Versions = VersionScope.Latest };

    /// <summary>The edge of a stored source, with the versions that the whole list stands for.</summary>
    public static SourceRef Of(DataSource source, VersionScope listed) => new(source.Name, source.Id, ReadBy: source.ReadBy)
    {
        Through = source.Through,
        EndedAt = source.EndedAt,
        ReadAt = source.EarliestReadAt,
        IsVersioned = source.Revision is not null,
        Versions = source.Revision is null ? VersionScope.All : listed,
    };

    /// <summary>The edge from the earlier versions under a name to the table that they were of.</summary>
    public static SourceRef Of(Predecessor table) =>
        new(DataUse.Dataset(table.Name), table.Id) { EndedAt = table.EndedAt, Move = table.Move };

    /// <summary>One edge that is at least as strict as each of several to the same name.</summary>
    public static SourceRef Merge(IEnumerable<SourceRef> edges) =>
        edges.Select(edge => edge with { Versions = VersionScope.All, UsedBy = null, ReadAt = null }).Distinct().ToList() switch
        {
            [var only] => only with { ReadAt = edges.Min(edge => edge.ReadAt) },
            var same => new SourceRef(same[0].Subject, ReadBy: same[0].ReadBy)
            {
                TableId = same.DistinctBy(edge => edge.TableId).Count() == 1 ? same[0].TableId : null,
                Through = same.DistinctBy(edge => (edge.TableId, edge.Through)).Count() == 1 ? same[0].Through : null,
                EndedAt = same.TrueForAll(edge => edge.EndedAt is not null) ? same.Max(edge => edge.EndedAt) : null,
                IsVersioned = same.TrueForAll(edge => edge.IsVersioned),
                ReadAt = edges.Min(edge => edge.ReadAt),
                Move = same.MinBy(edge => edge.Move?.At)!.Move,
            },
        };
}
