using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Copies entries of other instances' journals into this one, so that each journal can be merged by itself.</summary>
internal sealed class PeerJournals(Journal own, JournalStore store, CancellationToken stopping)
{
    // Only used within the view's lock.
    private Dictionary<string, Peer> _peers = [];

    /// <summary>Reads until the view meets a prerequisite, or has all on it that was acknowledged before this call.</summary>
    /// <returns>True in the second case, in which more reads would not help.</returns>
    public async Task<bool> ReadUntilMetAsync(string hostId, Prerequisite prerequisite)
    {
        Func<Task>[] cheapestFirst =
        [
            () => CopyExpectedAsync(peer => peer.JoinReadAsync()), () => CopyExpectedAsync(peer => peer.ReadAsync()), own.RefreshAsync,
            CopyAllAsync,
        ];
        foreach (var read in cheapestFirst)
        {
            if (own.View.Read(t => prerequisite.IsMet(t.State, hostId))) return false;
            await read();
        }
        return true;

        async Task CopyExpectedAsync(Func<Peer, Task<JournalFile>> read)
        {
            var peers = own.View.Read(t =>
                Select(t.State, id => t.State.Hosts.Find(hostId) is null || prerequisite.ExpectsIn(t.State, id)));
            Copy(await Task.WhenAll(peers.Select(read)));
        }

        async Task CopyAllAsync()
        {
            var files = await Task.WhenAll(own.View.Read(t => Select(t.State, _ => true)).Select(peer => peer.ReadAsync()));
            // An entry leaves its file once the log has it, and those that stay may depend on it.
            await own.RefreshAsync();
            Copy(files);
        }

        void Copy(JournalFile[] files)
        {
            foreach (var entry in files.SelectMany(file => file.EntriesOf(hostId)))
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
