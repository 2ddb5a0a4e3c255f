using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// An external sort of some files of one partition and writer. Tasks first sort them into runs; each of the next writes one range of keys
/// from all runs.
/// </summary>
/// <param name="Sources">The files.</param>
/// <param name="Columns">The columns of files, with their stored types.</param>
/// <param name="Keys">The positions of those that rows are sorted by.</param>
/// <param name="Parts">The origins of its rows: see <see cref="OriginParts"/>.</param>
/// <param name="Runs">The runs.</param>
/// <param name="Targets">The paths of the new files, in the order of their keys.</param>
/// <param name="Tag">What marks them as sorted together: see <see cref="Clustering.SortOf"/>.</param>
internal sealed record SortPlan(
    IReadOnlyList<SortSource> Sources, IReadOnlyList<ColumnSchema> Columns, IReadOnlyList<int> Keys, IReadOnlyList<string> Parts,
    IReadOnlyList<SortRun> Runs, IReadOnlyList<string> Targets, string Tag)
{
    /// <summary>The sources in a table; null if one of them has left it or was replaced.</summary>
    public List<DeltaAdd>? SourcesIn(DeltaSnapshot? table)
    {
        var files = Sources.Select(source => table?.Files.GetValueOrDefault((source.Path, source.DeletionVector))).OfType<DeltaAdd>()
            .ToList();
        return files.Select(SortSource.Of).SequenceEqual(Sources) ? files : null;
    }
}

/// <summary>A version of a file in the log.</summary>
internal sealed record SortSource(string Path, string? DeletionVector, long Size, long ModificationTime)
{
    public static SortSource Of(DeltaAdd file) => new(file.Path, file.DeletionVector?.Id, file.Size, file.ModificationTime);
}

/// <summary>A temporary file with sorted rows.</summary>
/// <param name="Path">Its path in the container of datasets.</param>
/// <param name="Inputs">What it is made of.</param>
/// <param name="Rows">About how many rows it has.</param>
internal sealed record SortRun(string Path, IReadOnlyList<SortInput> Inputs, long Rows);

/// <summary>Rows of a source.</summary>
/// <param name="Source">Its number.</param>
/// <param name="RowGroups">Its row groups that are read; null for all.</param>
internal sealed record SortInput(int Source, IReadOnlyList<int>? RowGroups);
