using System.Text.Json;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Cost;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A subscriber's copy of a view of a <see cref="LiveViewBed"/>, read in small pages.</summary>
internal sealed class ViewCopy(LiveViewBed live, string view)
{
    private ChangeCursor? _cursor;

    public List<JsonElement> Rows { get; } = [];

    public int Resets { get; private set; }

    /// <summary>Reads all pages, and calls an action at each state that the view says is consistent.</summary>
    public async Task CatchUpAsync(Action? onState = null)
    {
        while (true)
        {
            var request = new PageRequest(_cursor, ChangeFilter.Parse([]), Top: 4, TimeSpan.Zero);
            var page = await live.Host.Get<ViewSubscriptions>().ReadAsync(view, request, default);
            if (page.Cursor == _cursor?.ToString()) return;
            if (page.Reset) Rows.Clear();
            Resets += page.Reset ? 1 : 0;
            foreach (var row in page.Deleted) Rows.RemoveAt(Rows.FindIndex(own => JsonElement.DeepEquals(own, row)));
            Rows.AddRange(page.Inserted);
            _cursor = ChangeCursor.Parse(page.Cursor);
            if (page.IsConsistent) onState?.Invoke();
        }
    }
}
