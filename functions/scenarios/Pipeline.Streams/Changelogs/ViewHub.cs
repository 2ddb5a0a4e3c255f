using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>To the runtime, the changelog of a live view is a hub named <c>view/NAME</c>, with one partition.</summary>
internal static class ViewHub
{
    private const string Prefix = "view/";

    public static string NameOf(string view) => Prefix + view;

    public static bool Is(string hub) => hub.StartsWith(Prefix, StringComparison.Ordinal);

    public static string ViewOf(string hub) => hub[Prefix.Length..];

    /// <summary>What grants and policies call any source of a stream.</summary>
    public static string SubjectOf(string hub) => Is(hub) ? DataUse.Dataset(ViewOf(hub)) : DataUse.Hub(hub);
}

/// <summary>A stream cannot apply the changes of a view, so it begins a new generation with a snapshot of that view.</summary>
internal sealed class SnapshotNeededException(string reason) : RestartException($"The stream is reading a view again, because {reason}.");
