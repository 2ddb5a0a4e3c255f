namespace Pipeline.Streams;

/// <summary>The hubs of the local runtime, where they are in this process and can be created on demand.</summary>
internal interface IHubNamespace : ILogFollower
{
    /// <summary>Whether the app uses these hubs, and not a namespace that its settings name.</summary>
    bool IsInUse { get; }

    /// <summary>The names of the hubs.</summary>
    IReadOnlyList<string> Names { get; }

    /// <summary>Why no hub can have a name; null where one can.</summary>
    string? FaultOf(string name);

    /// <summary>Creates a hub.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="partitions">Its partition count; null for the default.</param>
    /// <param name="retention">How long it retains events; null for the default.</param>
    /// <returns>False where it exists already.</returns>
    /// <exception cref="EventHubException">It cannot be created.</exception>
    bool Create(string name, int? partitions = null, TimeSpan? retention = null);

    /// <summary>Deletes a hub with its events.</summary>
    /// <returns>False where there is none.</returns>
    /// <exception cref="EventHubException">The settings declare it.</exception>
    bool Delete(string name);
}
