using System.Text.Json;
using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>A page of a live view's changes. Apply <paramref name="Reset"/> first, then the deleted rows, and then the inserted.</summary>
/// <param name="Columns">The view's columns.</param>
/// <param name="Reset">Whether all earlier rows are void, because a snapshot of the view begins.</param>
/// <param name="Deleted">The rows that have left the view, each an array of all its values. An update is a delete and an insert.</param>
/// <param name="Inserted">The rows that have joined it.</param>
/// <param name="IsConsistent">Whether the rows are a version of the view after this page. Otherwise the next page continues it.</param>
/// <param name="Cursor">Where the next request continues, on any instance.</param>
public sealed record ViewChanges(
    IReadOnlyList<ResultColumn> Columns, bool Reset, IReadOnlyList<JsonElement> Deleted, IReadOnlyList<JsonElement> Inserted,
    bool IsConsistent, string Cursor)
{
    /// <summary>How long to wait before the next request; null if that request may come at once, and waits for a change itself.</summary>
    public double? RetryAfterSeconds { get; init; }
}
