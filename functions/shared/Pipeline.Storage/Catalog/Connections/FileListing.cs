namespace Pipeline.Storage;

/// <summary>Plain files behind a connection, none of which has been opened.</summary>
/// <param name="Folder">The folder that they are in.</param>
/// <param name="Files">The files.</param>
/// <param name="Options">The options after the name; null for none.</param>
internal sealed record FileListing(ConnectedName Folder, IReadOnlyList<ObjectInfo> Files, TextOptions? Options = null)
{
    /// <summary>The files that a table's patterns take.</summary>
    public FileListing With(LoadOptions table) => this with { Files = [.. Files.Where(file => !table.Ignores(file.Path))] };

    /// <summary>The files as a table. All but Parquet are read with the types of the table that they are loaded into.</summary>
    public async Task<DatasetSnapshot> DescribeAsync(DatasetCatalog catalog, string name, LoadTarget target, CancellationToken ct) =>
        await (await ConnectedFiles.ClassifyAsync(catalog.Store, Folder, Files, ct)).DescribeAsync(catalog, name, Options, target, ct);
}
