using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>One step from a format of the store to the next.</summary>
/// <remarks>
/// It may be killed at any request, and may run on several instances at once. A slow instance may still run it while the others serve, so
/// each write has a condition. It edits JSON, because the product's types move on.
/// </remarks>
internal interface IMigration
{
    /// <summary>What it does, as <c>doctor</c> shows it.</summary>
    string Title { get; }

    /// <param name="store">The store without grants and policies.</param>
    /// <param name="ct">Cancels the step.</param>
    Task RunAsync(IObjectStore store, CancellationToken ct);
}
