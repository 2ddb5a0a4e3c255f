namespace Pipeline.Storage;

/// <summary>Finds and erases people in datasets.</summary>
internal sealed class DatasetSubjects(IObjectStore store, TableEraser tables) : ISubjectKeeper
{
    public string Place => DatasetFolders.Container;

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) =>
        await store.ListAsync(DatasetFolders.Container, "", cancellationToken).Select(f => f.Path.Split('/')[0]).Distinct().ToListAsync(cancellationToken);

    public Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken) => tables.FindAsync(name, subject, rows, cancellationToken);

    public Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken) => tables.EraseAsync(name, subject, cancellationToken);
}
