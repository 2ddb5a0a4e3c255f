namespace Pipeline.Batch;

/// <summary>The dataset that a batch job writes.</summary>
/// <param name="Dataset">Its name.</param>
/// <param name="PartitionBy">Columns of the result that become Hive folders, outermost first.</param>
/// <param name="Compression">The Parquet codec.</param>
/// <param name="Mode">What happens to data that the dataset has.</param>
public sealed record BatchOutputSpec(string Dataset, IReadOnlyList<string> PartitionBy, string Compression, string Mode)
{
    /// <summary>Whether its files are the job's result, so that there is no other.</summary>
    public bool IsResult { get; init; }

    /// <summary>Refuse to write into a dataset that has data: the default, as it cannot lose any.</summary>
    public const string Fail = "fail";

    /// <summary>Write beside the data that is there.</summary>
    public const string Append = "append";

    /// <summary>Put the new data in the place of all that is there.</summary>
    public const string Replace = "replace";

    /// <summary>Put the new data in the place of the partitions that it has rows of.</summary>
    public const string ReplacePartitions = "replace-partitions";

    /// <summary>Rewrite the files whose rows a MERGE, UPDATE or DELETE changes. A spec cannot name this mode.</summary>
    internal const string Change = "change";

    private static readonly string[] Compressions = ["zstd", "snappy", "gzip", "uncompressed"];

    /// <summary>The codec where none is named.</summary>
    public const string DefaultCompression = "zstd";

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "The dataset's name.", required: true);
        public static readonly SpecField<IReadOnlyList<string>> PartitionBy = Table.Texts("partitionBy", "Result columns to partition by (Hive-style), outermost first.", maxCount: 8);
        public static readonly SpecField<string> Compression = Table.Choice("compression", Compressions, DefaultCompression, "The Parquet codec.");
        public static readonly SpecField<string> Mode = Table.Choice("mode", [Fail, Append, Replace, ReplacePartitions], Fail,
            "What to do if the dataset already has data: "
                + "fail, append, replace all of it, or replace only the partitions present in the result.");
    }

    internal static BatchOutputSpec? Read(SpecReader reader, List<SpecFault> faults)
    {
        var dataset = reader.Read(Fields.Dataset);
        if (dataset is not null && !BatchSpec.CheckDataset(dataset, "/output/dataset", faults))
            dataset = null;
        var (partitionBy, compression, mode) = (reader.Read(Fields.PartitionBy), reader.Read(Fields.Compression), reader.Read(Fields.Mode));
        reader.End();
        if (mode == ReplacePartitions && partitionBy.Count == 0)
            faults.Add(new SpecFault("/output/partitionBy", $"The mode '{ReplacePartitions}' requires the dataset's partition columns."));
        return dataset is null ? null : new BatchOutputSpec(dataset, partitionBy, compression, mode);
    }
}
