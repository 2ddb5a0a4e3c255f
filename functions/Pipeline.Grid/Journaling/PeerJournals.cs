using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Copies entries of other instances' journals into this one, so that each journal can be merged by itself.</summary>
internal sealed class PeerJournals(Journal own, JournalStore store, CancellationToken stopping)
{
    // Only used within the view's lock.
    private Dictionary<string, Peer> _peers = [];

    /// <summary>Reads until the view meets a prerequisite, or has all on it that was acknowledged before this call.</summary>
    public async Task EnsureAsync(string hostId, Prerequisite prerequisite)
    {
        Func<Task>[] cheapestFirst =
        [
            () => CopyAsync(onlyExpected: true, peer => peer.JoinReadAsync()),
            () => CopyAsync(onlyExpected: true, peer => peer.ReadAsync()),
            own.RefreshAsync,
            () => CopyAsync(onlyExpected: false, peer => peer.ReadAsync()),
            // An entry leaves its file once the log has it.
            own.RefreshAsync,
        ];
        foreach (var read in cheapestFirst)
        {
            if (own.View.Read(t => t.State.Hosts.Find(hostId) is { } host && prerequisite.IsMet(t.State, host))) return;
            await read();
        }

        async Task CopyAsync(bool onlyExpected, Func<Peer, Task<JournalFile>> read)
        {
            var peers = own.View.Read(t => Select(
                t.State, id => !onlyExpected || t.State.Hosts.Find(hostId) is null || prerequisite.ExpectsIn(t.State, id)));
            foreach (var entry in (await Task.WhenAll(peers.Select(read))).SelectMany(file => file.EntriesOf(hostId)))
            {
                if (entry is RegistrationEntry || (entry is ResultEntry result && prerequisite.Needs(result))) own.View.Add(entry);
            }
        }
    }

    private List<Peer> Select(GridState state, Func<string, bool> isWanted)
    {
        _peers = state.Journals.Rows.Select(journal => journal.Id).Where(id => id != own.Id)
            .ToDictionary(id => id, id => _peers.GetValueOrDefault(id) ?? new Peer(() => store.ReadAsync(id, stopping)));
        return [.. _peers.Where(peer => isWanted(peer.Key)).Select(peer => peer.Value)];
    }

    private sealed class Peer
    {
        private readonly Coalescer _reads;
        private volatile JournalFile _file = JournalFile.Empty;

        public Peer(Func<Task<JournalFile>> read) => _reads = new Coalescer(async () => _file = await read());

        public async Task<JournalFile> ReadAsync()
        {
            await _reads.RunAsync();
            return _file;
        }

        /// <summary>The file as it was last read, or is being read.</summary>
        public async Task<JournalFile> JoinReadAsync()
        {
            await _reads.Current.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return _file;
        }
    }
}
