using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A dataset as it was at one moment, with the footers of its files.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="PartitionColumns">The columns whose values are those of whole files, outermost folder first.</param>
/// <param name="Files">Its files, in ordinal order of their paths.</param>
public sealed record Dataset(
    string Name, IReadOnlyList<DatasetColumn> Columns, IReadOnlyList<string> PartitionColumns, IReadOnlyList<DatasetFile> Files)
{
    /// <summary>The dataset as a table of a query.</summary>
    public TableSchema Table(string name) => Columns.ToTable(name, PartitionColumns);
}

/// <summary>A dataset as it was at one moment, as far as it is known without opening all of its files.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The version of its log; null where it has none.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="PartitionColumns">The columns whose values are those of whole files, outermost folder first.</param>
/// <param name="Files">Its files, in ordinal order of their paths.</param>
public sealed record DatasetSnapshot(
    string Name, long? Version, IReadOnlyList<DatasetColumn> Columns, IReadOnlyList<string> PartitionColumns, IReadOnlyList<SnapshotFile> Files)
{
    /// <summary>The id in its log, which changes when the dataset is deleted and created again; null for a plain folder.</summary>
    internal string? TableId { get; init; }

    /// <summary>The metadata in its log; null for a plain folder.</summary>
    internal DeltaMetadata? Metadata { get; init; }

    /// <summary>For an earlier version, a time at which it was the latest; otherwise null.</summary>
    internal DateTimeOffset? WasLatestAt { get; init; }

    /// <summary>Whether CREATE TABLE has declared its types.</summary>
    internal bool HasDeclaredTypes { get; init; }

    /// <summary>The columns that compactions sort it by.</summary>
    internal IReadOnlyList<string> ClusterColumns { get; init; } = [];

    /// <summary>The NetCDF files of which it is one table; null for other formats.</summary>
    internal NetCdfDataset? NetCdf { get; init; }

    /// <summary>Some files without a log, whose footers are known.</summary>
    internal static DatasetSnapshot OfFiles(string name, IReadOnlyList<DatasetFile> files, IReadOnlyList<string> partitionColumns) => new(
        name, null, DatasetSchema.Join(name, files, partitionColumns), partitionColumns,
        [.. files.Select(file => new SnapshotFile(file.Object, file.Partition) { Rows = file.Rows, Footer = file.Footer })]);

    /// <summary>The dataset as it is read once some columns have been added or widened.</summary>
    internal DatasetSnapshot With(IReadOnlyList<ColumnSchema>? changed) => changed is null ? this : this with
    {
        Columns =
        [
            .. Columns.Select(column => changed.FirstOrDefault(c => c.Name == column.Name) is { } wider
                ? column with { Type = wider.Type } : column),
            .. changed.ExceptBy(Columns.Select(column => column.Name), c => c.Name).Select(c => new DatasetColumn(c.Name, c.Type, true)),
        ],
    };

    /// <summary>The dataset as a table of a query.</summary>
    public TableSchema Table(string name) => Columns.ToTable(name, PartitionColumns);
}

/// <summary>A file of a dataset, before it is opened.</summary>
/// <param name="Object">The file, at one version (see <see cref="FileVersion"/>). Its path begins with the dataset's name.</param>
/// <param name="Partition">The values of the dataset's partition columns, in their order, as text; null for null.</param>
public sealed record SnapshotFile(ObjectInfo Object, IReadOnlyList<string?> Partition)
{
    /// <summary>How many rows count; null where only its footer says.</summary>
    public long? Rows
    {
        get => field ?? DeltaStatistics.Rows(Statistics) - (Deletes?.Cardinality ?? 0);
        init;
    }

    /// <summary>What the log says of its values, in its own form; null for nothing.</summary>
    internal string? Statistics { get; init; }

    /// <summary>The rows that are deleted; null for none.</summary>
    public DeletionVector? Deletes { get; init; }

    /// <summary>Its entry in the log; null in a plain folder.</summary>
    internal DeltaAdd? Entry { get; init; }

    /// <summary>Its footer, where it was read to know the dataset's columns.</summary>
    internal ParquetFooter? Footer { get; init; }
}
