namespace Pipeline.Storage;

/// <summary>
/// Erases a value from a place that only records what happened to data, such as the task hub. Steps run after every
/// <see cref="ISubjectKeeper"/> is done, possibly twice, and not for exports. To cover one more place, register one more.
/// </summary>
internal interface IErasureStep
{
    /// <summary>The location in reports.</summary>
    string Place { get; }

    /// <summary>Erases the value.</summary>
    /// <returns>How many records contained it, and what could not be erased.</returns>
    Task<(long Erased, IReadOnlyList<SubjectRest> Remains)> EraseAsync(DataSubject subject, CancellationToken cancellationToken);
}
