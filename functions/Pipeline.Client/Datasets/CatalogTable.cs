using Pipeline.Jobs;

namespace Pipeline.Storage;

/// <summary>What a query can read.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind"><c>table</c>, <c>view</c> or <c>materialized view</c>.</param>
/// <param name="Columns">Its columns; none if it cannot be read.</param>
/// <param name="Bytes">The size of its files.</param>
/// <param name="Query">The query of a view.</param>
/// <param name="Fault">Why it cannot be read.</param>
internal sealed record CatalogTable(
    string Name, string Kind, IReadOnlyList<ResultColumn> Columns, long Bytes, string? Query = null, string? Fault = null);
