namespace Pipeline.Storage;

/// <summary>Finds and erases what a room keeps of people. Each room registers those that know its files; whoever looks for somebody asks all of them.</summary>
public interface ISubjectKeeper
{
    /// <summary>What it looks after, as reports call it: <c>datasets</c>, <c>alerts</c>.</summary>
    string Place { get; }

    /// <summary>The names of the parts that are searched one by one: those of datasets, of streams, of jobs.</summary>
    Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Looks for somebody in a part, and changes nothing.</summary>
    /// <param name="name">The part.</param>
    /// <param name="subject">Who.</param>
    /// <param name="rows">Takes what is found, as lines of JSON; null where only the count is wanted.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>How many rows, events or documents.</returns>
    Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken);

    /// <summary>Erases somebody from a part. It may be asked again, and does then what is left.</summary>
    /// <param name="name">The part.</param>
    /// <param name="subject">Who.</param>
    /// <param name="cancellationToken">Gives up; what was not reached stays as it is.</param>
    /// <returns>What it cannot erase.</returns>
    Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken);

    /// <summary>Where else data of people may be, which nobody here can search or erase.</summary>
    Task<IReadOnlyList<SubjectRest>> OthersAsync(DataSubject subject, CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<SubjectRest>>([]);
}

/// <summary>Something that remains, or may remain, of somebody.</summary>
/// <param name="Where">What and where.</param>
/// <param name="Until">Until when, or what has to be done about it.</param>
public sealed record SubjectRest(string Where, string Until)
{
    /// <summary>Something that could not be searched.</summary>
    /// <param name="what">What.</param>
    /// <param name="reason">Why.</param>
    public static SubjectRest Unsearched(string what, StorageException reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return new SubjectRest($"{what}, which could not be searched: {reason.Message}", "until that is fixed; then submit a new request");
    }
}
