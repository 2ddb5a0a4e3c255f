namespace Pipeline.Streams;

/// <summary>Decides which instance works on a partition. It prevents repeated work; correctness rests on conditional writes.</summary>
internal interface IPartitionOwnership
{
    /// <summary>How long the timer leaves a partition without an owner to the instances that receive events.</summary>
    TimeSpan AdoptionDelay { get; }

    /// <summary>Renews this instance's ownership of all its partitions, if that is due.</summary>
    Task RenewAsync(CancellationToken cancellationToken);

    /// <summary>Acquires a partition unless another live instance owns it.</summary>
    /// <param name="place">The partition.</param>
    /// <param name="requestsHandover">Whether to ask such an owner to hand it over.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    Task<bool> TryAcquireAsync(StreamPlace place, bool requestsHandover, CancellationToken cancellationToken);

    /// <summary>Acquires a partition, waiting for its owner to hand it over.</summary>
    /// <exception cref="StreamFencedException">The owner did not do so in time.</exception>
    Task AcquireAsync(StreamPlace place, CancellationToken cancellationToken);

    /// <summary>Whether this instance still owns a partition.</summary>
    Task<bool> IsOwnerAsync(StreamPlace place, CancellationToken cancellationToken);

    /// <summary>Releases a partition to the instance that has requested it, if any, or withdraws this instance's request.</summary>
    Task ReleaseAsync(StreamPlace place, CancellationToken cancellationToken);

    /// <summary>The owners of all partitions.</summary>
    Task<IPartitionOwners> ListAsync(CancellationToken cancellationToken);

    /// <summary>Deletes the records of instances that are gone, and of generations that have ended.</summary>
    Task SweepAsync(IEnumerable<ActiveStream> streams, CancellationToken cancellationToken);
}

/// <summary>The owners at one moment. It only suggests what to do: acquiring and releasing check again.</summary>
internal interface IPartitionOwners
{
    /// <summary>Whether this instance could acquire a partition.</summary>
    bool IsFree(StreamPlace place);

    /// <summary>Whether the owner of a partition died without releasing it.</summary>
    bool IsExpired(StreamPlace place);

    /// <summary>Whether this instance owns a partition, and no other has requested it.</summary>
    bool MayRetain(StreamPlace place);

    /// <summary>Releases this instance's partitions that have no worker, as after a failed release.</summary>
    /// <param name="used">The partitions that have one, determined after the listing.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    Task ReleaseUnusedAsync(IEnumerable<StreamPlace> used, CancellationToken cancellationToken);
}
