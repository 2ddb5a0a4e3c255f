using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Templates;

/// <summary>The sample data of starter specs. The assembly carries it, so that an installed tool needs no clone of the repository.</summary>
internal static class StarterData
{
    /// <summary>Writes the data that <c>run</c> would not find to <c>data/</c> next to a spec. Existing folders are left alone.</summary>
    /// <param name="kind">The kind of spec.</param>
    /// <param name="folder">The spec's folder.</param>
    /// <param name="cancellationToken">Cancels the writes.</param>
    /// <returns>The folders that were written, relative to <paramref name="folder"/>.</returns>
    public static async Task<IReadOnlyList<string>> WriteMissingAsync(TemplateKind kind, string folder, CancellationToken cancellationToken)
    {
        var assembly = typeof(StarterData).Assembly;
        var missing = kind.Data.Where(name => !LocalDataset.IsNearby(name, folder)).Select(name => $"data/{name}").ToList();
        foreach (var data in missing)
        {
            Directory.CreateDirectory(Path.Combine(folder, data));
            foreach (var name in assembly.GetManifestResourceNames().Where(name => name.StartsWith($"{data}/", StringComparison.Ordinal)))
            {
                await using var content = assembly.GetManifestResourceStream(name)!;
                await using var file = new FileStream(Path.Combine(folder, name), FileMode.CreateNew);
                await content.CopyToAsync(file, cancellationToken);
            }
        }
        return missing;
    }
}
