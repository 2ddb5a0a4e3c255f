using System.Data.Common;
using Pipeline.NetCdf;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Works out the <see cref="MetadataColumns"/> of a fetched file.</summary>
internal static class RowOrigins
{
    /// <summary>The spans for row ids. A copy of some row groups numbers its rows from 0.</summary>
    /// <param name="file">The number of the data file in its snapshot.</param>
    /// <param name="local">The fetched file.</param>
    /// <param name="rowGroups">The row groups that were fetched.</param>
    /// <param name="sources">The source files of all rows of the data file, in order; none if only row ids are read.</param>
    public static IReadOnlyList<RowSpan> SpansOf(
        int file, LocalSlice local, IEnumerable<int> rowGroups, IReadOnlyList<(string Name, long Rows)> sources)
    {
        var (spans, next, source, sourceEnd) = (new List<RowSpan>(), 0L, -1, 0L);
        foreach (var group in local.IsInPlace ? local.RowGroups : rowGroups.Order().Select(index => local.RowGroups[index]))
        {
            for (long row = group.FirstRow, end = row + group.Rows; row < end;)
            {
                while (sourceEnd <= row) sourceEnd = ++source < sources.Count - 1 ? sourceEnd + sources[source].Rows : long.MaxValue;
                var span = new RowSpan(next, MetadataColumns.FirstRowId(file) + row, sources.Count == 0 ? null : sources[source].Name);
                if (spans is not [.., var last] || last.Source != span.Source || last.RowId - last.First != span.RowId - span.First)
                    spans.Add(span);
                var rows = Math.Min(end, sourceEnd) - row;
                (next, row) = (next + rows, row + rows);
            }
        }

        return spans.Count > 0 ? spans : [new RowSpan(0, MetadataColumns.FirstRowId(file))];
    }

    /// <summary>The files that a data file's rows were uploaded in. Rows of jobs and streams have the data file's own name.</summary>
    /// <param name="store">The store.</param>
    /// <param name="path">The data file's path in the container.</param>
    /// <param name="hasParts">See <see cref="UploadOrigin.HasParts"/>.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<IReadOnlyList<(string Name, long Rows)>> SourcesAsync(
        IObjectStore store, string path, bool hasParts, CancellationToken ct)
    {
        var dataset = path[..path.IndexOf('/', StringComparison.Ordinal)];
        var own = DatasetUploads.ShownName(path)[(dataset.Length + 1)..];
        if (!hasParts) return [(AsUploaded(own), 0)];
        var parts = await FileOrigin.ReadAsync<UploadPart>(store, dataset, new DeltaAdd { Path = DeltaPath.FromObject(dataset, path) }, ct);
        return [.. parts.Select(part => (AsUploaded(part.Name ?? own), part.Rows))];
    }

    /// <summary>Reads a query's result that is a list of the numbers of rows or files.</summary>
    public static List<long> ReadNumbers(DbDataReader reader)
    {
        var numbers = new List<long>();
        while (reader.Read()) numbers.Add(reader.GetInt64(0));
        return numbers;
    }

    /// <summary>The name under which a file was delivered. A converted one is stored as <c>NAME.csv.parquet</c>.</summary>
    public static string AsUploaded(string name) =>
        name.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal) && name[..^DatasetFolders.Extension.Length] is var inner
            && (TableFile.Is(inner) || DatasetFolders.IsFileByName(inner)) ? WithoutMarker(inner) : name;

    private static string WithoutMarker(string name) =>
        NetCdfFile.IsTable(name) ? name[..^NetCdfFile.TableExtension.Length] : LineTable.SourceName(name);
}
