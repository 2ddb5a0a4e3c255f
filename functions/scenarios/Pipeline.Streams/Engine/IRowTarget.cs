namespace Pipeline.Streams;

/// <summary>Where the rows go that come of remembered events.</summary>
internal interface IRowTarget
{
    /// <summary>A place to come back to with <see cref="TakeBack"/>.</summary>
    (long Place, long Rows) Mark { get; }

    /// <summary>Adds the rows of a query.</summary>
    void Append(string sql, CancellationToken cancellationToken);

    /// <summary>Takes out again what was added since a mark.</summary>
    void TakeBack((long Place, long Rows) mark);
}
