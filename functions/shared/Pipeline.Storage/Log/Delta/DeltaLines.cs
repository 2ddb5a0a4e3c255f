using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Reads the files that have one action in each line: commits, staged commits, and checkpoints in JSON.</summary>
internal static class DeltaLines
{
    /// <summary>The actions of such a file; null if there is none at that path.</summary>
    /// <exception cref="DeltaException">A line is no action.</exception>
    public static async Task<List<DeltaAction>?> ReadActionsAsync(
        this IObjectStore store, string dataset, string path, CancellationToken ct) =>
        await store.TryReadAllAsync(DatasetFolders.Container, path, ct) is { } lines ? Parse(dataset, path, lines) : null;

    /// <exception cref="DeltaException">A line is no action.</exception>
    public static List<DeltaAction> Parse(string dataset, string path, ReadOnlySpan<byte> lines)
    {
        var (actions, number) = (new List<DeltaAction>(), 0);
        try
        {
            foreach (var line in lines.Split((byte)'\n'))
            {
                number++;
                if (!lines[line].Trim("\r \t"u8).IsEmpty) actions.Add(DeltaAction.Parse(lines[line]));
            }

            return actions;
        }
        catch (JsonException e)
        {
            throw DeltaException.Damaged(dataset, path, $"line {number} is not a valid action ({e.Message.TrimEnd('.')})", e);
        }
    }
}
