using System.Collections.Concurrent;

namespace Pipeline.Grid.Journaling;

/// <summary>Reads other instances' journals, and copies entries into this one, so that each journal can be merged by itself.</summary>
internal sealed class PeerJournals
{
    private readonly ConcurrentDictionary<string, Peer> _known = new();
    private readonly Journal _own;
    private readonly Coalescer _listings;

    public PeerJournals(Journal own) => (_own, _listings) = (own, new Coalescer(ListAsync));

    /// <summary>All other journals, each as it was at some time after this call. Those that have expired are sealed.</summary>
    public async Task<List<PeerFile>> ReadAllAsync()
    {
        await _listings.RunAsync();
        return await ReadAsync([.. _known.Keys], peer => peer.ReadAsync());
    }

    /// <summary>Reads until the view meets a prerequisite, or has all on it that was acknowledged before this call.</summary>
    /// <returns>True in the second case, in which more reads would not help.</returns>
    public async Task<bool> ReadUntilMetAsync(string hostId, Prerequisite prerequisite)
    {
        Func<Task>[] cheapestFirst =
        [
            () => CopyExpectedAsync(peer => peer.JoinReadAsync()), () => CopyExpectedAsync(peer => peer.ReadAsync()), _own.RefreshAsync,
            CopyAllAsync,
        ];
        foreach (var read in cheapestFirst)
        {
            if (_own.View.Read(t => prerequisite.IsMet(t.State, hostId))) return false;
            await read();
        }
        return true;

        async Task CopyExpectedAsync(Func<Peer, Task<JournalFile?>> read)
        {
            var ids = _own.View.Read(t =>
                _known.Keys.Where(id => t.State.Hosts.Find(hostId) is null || prerequisite.ExpectsIn(t.State, id)).ToList());
            Copy(await ReadAsync(ids, read));
        }

        async Task CopyAllAsync()
        {
            var files = await ReadAllAsync();
            // An entry leaves its file once the log has it, and those that stay may depend on it.
            await _own.RefreshAsync();
            Copy(files);
        }

        void Copy(List<PeerFile> files)
        {
            foreach (var entry in files.SelectMany(peer => peer.File.EntriesOf(hostId)))
            {
                if (entry is RegistrationEntry || (entry is ResultEntry result && prerequisite.Needs(result))) _own.View.Add(entry);
            }
        }
    }

    // A listing of a directory may miss a file that is being replaced, so only a read shows that one is gone.
    private async Task ListAsync()
    {
        var own = _own.Id;
        foreach (var id in (await _own.Store.ListAsync(_own.Stopping)).Except([own, _own.Id]))
            _known.TryAdd(id, new Peer(() => _own.Store.ReadAsync(id, _own.Store.HasExpired, _own.Stopping)));
    }

    private async Task<List<PeerFile>> ReadAsync(List<string> ids, Func<Peer, Task<JournalFile?>> read) =>
        PeerFile.Existing(ids, await Task.WhenAll(ids.Select(async id =>
        {
            if (!_known.TryGetValue(id, out var peer)) return null;
            var file = await read(peer);
            if (peer.IsGone) _known.TryRemove(KeyValuePair.Create(id, peer));
            return file;
        })));

    private sealed class Peer
    {
        private readonly Coalescer _reads;
        private volatile JournalFile? _file;
        private volatile bool _isGone;

        public Peer(Func<Task<JournalFile?>> read) => _reads = new Coalescer(async () => _isGone = (_file = await read()) is null);

        public bool IsGone => _isGone;

        public async Task<JournalFile?> ReadAsync()
        {
            await _reads.RunAsync();
            return _file;
        }

        /// <summary>The file as it was last read, or is being read.</summary>
        public async Task<JournalFile?> JoinReadAsync()
        {
            await _reads.Current.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return _file;
        }
    }
}
