using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Finds and erases people in what streams keep beside their sinks: states, alerts, and events that could not be read.</summary>
internal sealed class StreamSubjects(
    IObjectStore store, SubjectObjects objects, DefinitionStore definitions, StateSubjects states, IShuffleChannel shuffle) : ISubjectKeeper
{
    public string Place => "streams";

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
    {
        var alerts = store.ListAsync(AlertStore.Container, "", cancellationToken).Select(f => f.Path.Split('/')[0]);
        var events = store.ListAsync(Quarantine.Container, DeadLetterFile.FolderOf("")[..^1], cancellationToken)
            .Select(f => f.Path.Split('/')[1]);
        var streams = (await definitions.ListAsync(cancellationToken)).Select(s => s.Name).ToAsyncEnumerable();
        return await alerts.Concat(events).Concat(streams).Distinct().ToListAsync(cancellationToken);
    }

    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        var count = await states.FindAsync(name, subject, rows, cancellationToken);
        await foreach (var file in FilesAsync(name, cancellationToken)) count += await objects.FindAsync(file, subject, rows, cancellationToken);
        return count;
    }

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        await foreach (var file in FilesAsync(name, cancellationToken)) await objects.EraseAsync(file, subject, cancellationToken);
        return await states.EraseAsync(name, subject, cancellationToken);
    }

    public async Task<IReadOnlyList<SubjectRest>> OthersAsync(DataSubject subject, CancellationToken cancellationToken)
    {
        var others = new List<SubjectRest>();
        foreach (var stream in (await definitions.ReadAllAsync(cancellationToken)).Definitions)
        {
            var hubs = stream.Hubs.Where(hub => !ViewHub.Is(hub)).Append(shuffle.Hub);
            others.AddRange(hubs.Select(hub => new SubjectRest($"the log of {KafkaTopic.Describe(hub)}",
                "until the hub's retention period ends; a stream rewound before then reads it again")));
            others.Add(new SubjectRest(
                $"the deduplication keys, order books, renamed columns and in-flight output of stream '{stream.Name}'",
                "until newer ones replace them; erase again after the output is delivered"));
            if (SubjectNames(stream)) others.Add(new SubjectRest($"the spec of stream '{stream.Name}'", "until it is changed, because it is in use"));
        }

        return [.. others.Distinct()];

        bool SubjectNames(StreamDefinition stream) => SubjectObjects.Names(stream.Spec, subject);
    }

    private IAsyncEnumerable<ObjectInfo> FilesAsync(string name, CancellationToken cancellationToken) =>
        store.ListAsync(AlertStore.Container, $"{name}/", cancellationToken)
            .Concat(store.ListAsync(Quarantine.Container, DeadLetterFile.FolderOf(name), cancellationToken));
}
