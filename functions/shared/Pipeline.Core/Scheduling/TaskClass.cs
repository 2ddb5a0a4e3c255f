namespace Pipeline;

/// <summary>How a task uses its slot.</summary>
internal enum TaskClass
{
    /// <summary>It does a bounded piece of work, such as a part of a query.</summary>
    Short,

    /// <summary>It is long, and waits for other tasks of its job: a worker of a training, or a host of a simulation.</summary>
    Peer,

    /// <summary>It runs a user's program, for up to a day.</summary>
    Program,
}
