namespace Pipeline.Grid.State;

/// <summary>How far a job has checked its rows against the hosts that were caught or banned while it ran.</summary>
/// <param name="Distrusted">The ids of those hosts. None of them decides a unit of the job alone.</param>
internal sealed record JobAudit(IReadOnlyList<string> Distrusted)
{
    public static JobAudit None { get; } = new([]);

    /// <summary>How often an audit was requested.</summary>
    public int Requests { get; init; }

    /// <summary>How many of the requests a round has covered.</summary>
    public int Covered { get; init; }

    /// <summary>Rounds so far. A task that runs twice commits its round once.</summary>
    public int Rounds { get; init; }

    /// <summary>Whether some withdrawn units have no replacement yet.</summary>
    public bool HasBacklog { get; init; }

    /// <summary>How many units were replaced.</summary>
    public int Recomputed { get; init; }

    public bool IsRequested => Requests > Covered;

    /// <summary>Whether the job cannot complete yet.</summary>
    public bool IsOpen => IsRequested || HasBacklog;
}
