using System.Security.Cryptography;
using Pipeline.Storage;

namespace Pipeline.Grid.Journaling;

/// <summary>Writes one file of a journal. Each write has a condition, so none succeeds once the file is sealed or deleted.</summary>
internal sealed class JournalWriter(JournalStore store)
{
    private WriteCondition _condition = WriteCondition.IfAbsent;
    private long _attempted;
    private long _confirmed;

    public string Id { get; } = RandomNumberGenerator.GetHexString(16, lowercase: true);

    public bool MayExist => Volatile.Read(ref _attempted) > 0;

    /// <summary>Replaces the file. One thread at a time may call it.</summary>
    /// <exception cref="JournalClosedException">It is sealed or deleted.</exception>
    public async Task WriteAsync(JournalFile file, CancellationToken ct)
    {
        file = file with { Header = file.Header with { Write = Interlocked.Increment(ref _attempted) } };
        while (true)
        {
            if (await store.TryWriteAsync(Id, file, _condition, ct) is { } etag)
            {
                (_condition, _confirmed) = (WriteCondition.IfMatch(etag), file.Header.Write);
                return;
            }

            // It may have a write whose response was lost. With an older one it was deleted, and created again by a late request.
            var version = await store.ReadVersionAsync(Id, ct);
            if (version is not ({ Header: { IsSealed: false } stored }, var found) || stored.Write <= _confirmed)
                throw new JournalClosedException();
            _condition = WriteCondition.IfMatch(found);
        }
    }
}
