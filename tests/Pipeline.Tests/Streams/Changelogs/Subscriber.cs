using System.Net;
using System.Text.Json;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>Keeps a copy of a live view from its changes, in small pages from random hosts.</summary>
internal sealed class Subscriber(TestCluster cluster, string view)
{
    private readonly List<string> _rows = [];
    private string _cursor = "";

    public int Resets { get; private set; }

    /// <summary>The rows after all changes, as <see cref="Reply.Done"/> has them.</summary>
    public async Task<string> CatchUpAsync()
    {
        while (true)
        {
            var response = await cluster.AnyHost().SendAsync(HttpMethod.Get, $"datasets/{view}/changes?wait=0&top=3&cursor={_cursor}");
            Assert.True(response.Status == HttpStatusCode.OK, response.Body);
            var page = JsonSerializer.Deserialize<ViewChanges>(response.Body, JsonSerializerOptions.Web)!;
            if (page.Cursor == _cursor) return string.Join(' ', _rows.Order(StringComparer.Ordinal));
            if (page.Reset) _rows.Clear();
            Resets += page.Reset ? 1 : 0;
            Assert.All(page.Deleted, row => Assert.True(_rows.Remove(Show(row))));
            _rows.AddRange(page.Inserted.Select(Show));
            _cursor = page.Cursor;
        }
    }

    private static string Show(JsonElement row) => string.Join(':', row.EnumerateArray());
}
