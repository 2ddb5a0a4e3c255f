using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Finds and erases people in the states of streams: open windows of their keys, events that wait for others, and the latest results. A state that is changed
/// here is another version, so that whoever works with it lets go of it and reads it anew.
/// </summary>
internal sealed class StateSubjects(StateStore states, StreamCatalog streams, ChangelogStore changelogs)
{
    // The owner of a busy partition commits in between.
    private const int Attempts = 20;
    private const int Inline = 1 << 20;

    /// <summary>Counts rows, and copies those of results.</summary>
    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        if (await OpenAsync(name, cancellationToken) is not { } stream) return 0;
        var (count, kept) = (0L, Stored(stream.Query, subject));
        foreach (var place in await states.PlacesAsync(name, stream.Definition.Generation, cancellationToken))
        {
            using var folder = TaskFolder.Create();
            var (state, _) = await states.LoadAsync(place, cancellationToken);
            foreach (var blob in state.Results.Select(r => r.Blob).Append(state.Inherited).OfType<StateBlob>().Distinct())
                count += await FindAsync(blob, subject, rows);
            // What is kept of windows is no text for people.
            foreach (var blob in rows is null ? new[] { state.Snapshot }.Concat(state.Deltas).OfType<StateBlob>() : []) count += await FindAsync(blob, kept, null);

            async Task<long> FindAsync(StateBlob blob, DataSubject who, TextWriter? lines) =>
                await SubjectFiles.FindLocalAsync(await states.CopyAsync(blob, folder, cancellationToken), place.Folder, who, lines, cancellationToken);
        }

        return count;
    }

    /// <summary>Erases rows.</summary>
    /// <returns>What could not be erased.</returns>
    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        if (await OpenAsync(name, cancellationToken) is not { } stream) return [];
        await states.NoteErasureAsync(name, cancellationToken);
        var rest = new List<SubjectRest>();
        foreach (var place in await states.PlacesAsync(name, stream.Definition.Generation, cancellationToken))
        {
            if (!await EraseAsync(place, Stored(stream.Query, subject), subject, cancellationToken))
                rest.Add(new SubjectRest($"the state of stream '{name}', which kept changing", "until its windows close, or the stream is paused and the value is erased again"));
        }

        await ClearChangelogAsync(stream, subject, cancellationToken);
        return [.. rest.Distinct()];
    }

    // Searching a day of segments would take too long. A reader that still needs them begins again with a snapshot.
    private async Task ClearChangelogAsync(ActiveStream stream, DataSubject subject, CancellationToken cancellationToken)
    {
        var hasColumn = subject.Keys.Any(key => stream.Compiled.Result.Any(column => SqlNames.Same(column.Name, key.Column)));
        if (stream.Compiled.View is null || !hasColumn) return;
        var inCheckpoints = new HashSet<string>(StringComparer.Ordinal);
        foreach (var place in await states.PlacesAsync(stream.Name, stream.Definition.Generation, cancellationToken))
            inCheckpoints.UnionWith(PublishedBy((await states.LoadAsync(place, cancellationToken)).State).Select(blob => blob.Path)
                .OfType<string>());
        await changelogs.ClearAsync(stream.Name, inCheckpoints, cancellationToken);
    }

    private static IEnumerable<StateBlob> PublishedBy(PartitionState state) =>
        state.Changelog?.Entries.SelectMany(entry => entry.Blobs()) ?? [];

    private async Task<ActiveStream?> OpenAsync(string name, CancellationToken cancellationToken) => (await streams.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == name);

    // The same person by the names that columns have in files of states.
    private static DataSubject Stored(StreamQuery query, DataSubject subject)
    {
        var keys = new List<SubjectKey>();
        foreach (var key in subject.Keys)
        {
            var stored = query.GroupKeys.Zip(query.State?.Keys ?? [])
                .Concat((query.State?.Table?.Tables ?? []).SelectMany(table => table.Values).Select(v => (v.Column.Name, v.State)))
                .Concat(query.Plan is not MaintainedPlan ? [] : query.Result.Select((column, i) => (column.Name, ResultTable.FileName(i))));
            keys.AddRange(stored.Where(c => c.Item1.Equals(key.Column, StringComparison.OrdinalIgnoreCase))
                .Select(c => key with { Column = c.Item2 }));
            var tables = (query.History?.Tables.Count ?? 0) + (query.HasKeyedState ? 1 : 0);
            keys.AddRange(Enumerable.Range(0, tables).Select(table => key with { Column = EventHistory.FileName(table, key.Column) }));
        }

        return new DataSubject(keys);
    }

    private async Task<bool> EraseAsync(StreamPlace place, DataSubject stored, DataSubject subject, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            using var folder = TaskFolder.Create();
            var (state, etag) = await states.LoadAsync(place, cancellationToken);
            var cuts = new Dictionary<StateBlob, Cut>();
            try
            {
                foreach (var blob in new[] { state.Snapshot }.Concat(state.Deltas).OfType<StateBlob>()) await CutAsync(blob, stored);
                foreach (var blob in state.Results.Select(r => r.Blob).Concat(state.Outbox.Where(e => e.Kind == OutboxKind.Results).Select(e => e.Blob).OfType<StateBlob>())) await CutAsync(blob, subject);
                var bases = state.Outbox.Select(e => e.Base?.Blob).Append(state.Inherited).OfType<StateBlob>().ToList();
                foreach (var blob in bases)
                    await CutAsync(blob, subject);
                foreach (var blob in PublishedBy(state))
                {
                    if (await states.ExistsAsync(blob, cancellationToken)) await CutAsync(blob, subject);
                }

                if (cuts.Count == 0) return true;
                // A file that holds several goes whole: the others move out of it.
                var packs = cuts.Keys.Where(b => b.Offset is not null).Select(b => b.Path).ToHashSet();
                var retained = state.Results.Select(r => r.Blob).Concat(bases);
                foreach (var blob in retained.Where(b => packs.Contains(b.Path) && !cuts.ContainsKey(b)))
                    cuts[blob] = new Cut(await states.PutAsync(place, "kept", await states.CopyAsync(blob, folder, cancellationToken), 0, cancellationToken), []);
                var next = state with
                {
                    Snapshot = state.Snapshot is null ? null : New(state.Snapshot),
                    Inherited = state.Inherited is null ? null : New(state.Inherited),
                    Deltas = [.. state.Deltas.Select(New)],
                    Results = [.. state.Results.Select(r => cuts.TryGetValue(r.Blob, out var cut) ? r with { Blob = cut.Blob, Rows = r.Rows - cut.Gone.Count, Windows = cut.Of(r.Windows) } : r)],
                    // What waits for sinks is the same file.
                    Outbox = [.. state.Outbox.Select(e => e.Blob is { } blob && cuts.TryGetValue(blob, out var cut) ? e with { Blob = cut.Blob, Rows = e.Rows - cut.Gone.Count, Windows = cut.Of(e.Windows) } : e)],
                };
                var outbox = next.Outbox.Select(e => e.Base is { } b ? e with { Base = b with { Blob = New(b.Blob) } } : e);
                var entries = state.Changelog?.Entries.Select(e => e with { Added = NewOrNull(e.Added), Removed = NewOrNull(e.Removed) });
                var changelog = state.Changelog is { } tail ? tail with { Entries = [.. entries!] } : null;
                next = next with { Outbox = [.. outbox], Changelog = changelog };
                // The owner may have moved results into a file that only its next commit would name, and that fails now.
                var written = state.Files().Concat(await states.PacksAsync(place, cancellationToken));
                await states.SaveAsync(place, next, etag, cancellationToken);
                await states.RemoveAsync(written.Except(next.Files()), cancellationToken);
                return true;
            }
            catch (Exception e) when (e is StreamFencedException or ObjectNotFoundException)
            {
                // Its owner has just committed.
                await states.RemoveAsync(cuts.Values.Select(c => c.Blob.Path).OfType<string>(), cancellationToken);
            }

            StateBlob New(StateBlob blob) => cuts.TryGetValue(blob, out var cut) ? cut.Blob : blob;

            StateBlob? NewOrNull(StateBlob? blob) => blob is null ? null : New(blob);

            async Task CutAsync(StateBlob blob, DataSubject who)
            {
                if (cuts.ContainsKey(blob)) return;
                var target = folder.File($"{Guid.NewGuid():N}.parquet");
                if (await SubjectFiles.CutLocalAsync(await states.CopyAsync(blob, folder, cancellationToken), target, who, cancellationToken) is { Count: > 0 } gone)
                    cuts[blob] = new Cut(await states.PutAsync(place, "erased", target, blob.Path is null ? Inline : 0, cancellationToken), gone);
            }
        }

        return false;
    }

    /// <summary>A file without some rows of another one.</summary>
    private sealed record Cut(StateBlob Blob, IReadOnlyList<long> Gone)
    {
        public IReadOnlyList<OutputWindow>? Of(IReadOnlyList<OutputWindow>? windows) => windows is null ? null :
        [
            .. windows.Select(w => w with { FirstRow = w.FirstRow - Gone.Count(n => n < w.FirstRow), Rows = w.Rows - Gone.Count(n => n >= w.FirstRow && n < w.FirstRow + w.Rows) }),
        ];
    }
}
