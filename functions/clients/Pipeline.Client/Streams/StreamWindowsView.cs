using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>The latest results of a stream (<c>GET /api/streams/{name}/windows</c>).</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Generation">The generation, which identifies the current pass over the event log.</param>
/// <param name="Columns">The result columns.</param>
/// <param name="Windows">The windows, latest first.</param>
public sealed record StreamWindowsView(string Name, int Generation, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<StreamWindowView> Windows);
