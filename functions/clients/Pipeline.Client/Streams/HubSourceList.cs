using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>The sources and streams that read a hub.</summary>
/// <param name="Sources">They, by name.</param>
internal sealed record HubSourceList(IReadOnlyList<HubSourceView> Sources);

/// <summary>What a source or a stream expects of the events of a hub.</summary>
/// <param name="Kind"><c>source</c> or <c>stream</c>.</param>
/// <param name="Name">Its name.</param>
/// <param name="Events">The fields of its spec that give the format, the columns and the keys.</param>
internal sealed record HubSourceView(string Kind, string Name, JsonElement Events);
