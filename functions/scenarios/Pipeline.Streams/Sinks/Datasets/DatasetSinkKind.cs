using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary><c>{ "dataset": "bars", "partitionBy": "day" }</c>: writes Parquet files, which are inputs of batch jobs at once.</summary>
internal sealed class DatasetSinkKind(DatasetSinkServices services) : IStreamSinkKind
{
    private static readonly string[] s_compressions = [DatasetSinkSpec.UsualCompression, "snappy", "gzip", "uncompressed"];

    private static readonly SinkFields Own = new(new SpecTable(), required: true);

    public string Field => "dataset";

    public SpecTable Fields => Own.Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        var (dataset, word, column, compression) = (reader.Read(Own.Dataset), reader.Read(Own.PartitionBy), reader.Read(Own.TimeColumn), reader.Read(Own.Compression));
        var by = DatasetGranularity.All.FirstOrDefault(g => g.Word == word);
        var sound = dataset is not null;
        if (dataset is not null && NameFault(dataset) is { } fault) Fault(Field, fault);
        if (reader.Read(Own.Key) is { Count: > 0 } key)
        {
            var names = context.Result?.Select(c => c.Name).ToList();
            foreach (var unknown in key.Where(name => names?.Contains(name, StringComparer.OrdinalIgnoreCase) == false))
                Fault("key", $"The query's result has no column '{unknown}'.{NearestName.Hint(unknown, names!)}");
            if (by is not null || column is not null)
                Fault("key", "An upsert keeps the dataset's partitions. Remove 'partitionBy' and 'timeColumn', and create the dataset "
                    + "with CREATE TABLE … PARTITIONED BY.");
            if (compression is not (null or DatasetSinkSpec.UsualCompression)) Fault("compression", "An upsert always writes zstd.");
            return sound ? new UpsertSink(dataset!, [.. key.Distinct(StringComparer.OrdinalIgnoreCase)], context, services) : null;
        }

        if (by is not null && context.Result?.Any(c => c.Name.Equals(by.Column, StringComparison.OrdinalIgnoreCase)) == true)
            Fault("partitionBy",
                $"Partitioning adds a column '{by.Column}', which the query's result already has. Rename the result column.");
        if (column is not null && (by is null || context.IsWindowed))
            Fault("timeColumn", by is null ? "Determines a row's folder, so it has no effect without 'partitionBy'." : "Windowed rows are partitioned by window start.");
        else if (column is null && by is not null && !context.IsWindowed)
            Fault("timeColumn", "The query has no windows: specify the time column in its result that determines a row's folder.");
        else if (column is not null && context.Result is { } result)
            CheckTime(result);
        return sound ? new DatasetSink(new DatasetSinkSpec(dataset!, by, column, compression), context, services) : null;

        void Fault(string field, string detail)
        {
            reader.Fault(field, detail);
            sound = false;
        }

        void CheckTime(IReadOnlyList<Sql.ColumnSchema> columns)
        {
            if (columns.FirstOrDefault(c => c.Name.Equals(column, StringComparison.OrdinalIgnoreCase)) is not { } found)
                Fault("timeColumn", $"The query's result has no column '{column}'.{NearestName.Hint(column, columns.Select(c => c.Name))}");
            else if (found.Type is not ("DATE" or "TIMESTAMP"))
                Fault("timeColumn", $"The column '{column}' is {found.Type}; it must be a TIMESTAMP or a DATE.");
        }
    }

    /// <summary>The fields, in a table of their own or of a sink that writes a dataset as well.</summary>
    internal sealed class SinkFields(SpecTable table, bool required)
    {
        public SpecTable Table => table;

        public SpecField<string?> Dataset { get; } = table.Text("dataset", "A dataset to write the rows to, as Parquet files.", required, maxLength: 200);

        public SpecField<string?> PartitionBy { get; } = table.Choice("partitionBy", [.. DatasetGranularity.All.Select(g => g.Word)],
            "The time unit for Hive partition folders, based on the window start or timeColumn.");

        public SpecField<string?> TimeColumn { get; } = table.Text("timeColumn", "The time column that determines a row's folder, for queries without windows.", maxLength: 200);

        public SpecField<string?> Compression { get; } = table.Choice("compression", s_compressions, "The Parquet codec; zstd by default.");

        public SpecField<IReadOnlyList<string>> Key { get; } = table.Texts("key",
            "The columns that identify a row. A row then replaces the dataset's row with its key, instead of being appended.",
                maxCount: 16);
    }

    private static string? NameFault(string dataset)
    {
        try
        {
            ObjectName.CheckSegment(dataset);
            return DatasetFolders.IsHidden(dataset) ? $"The name '{dataset}' must not begin with '{dataset[0]}': such files are hidden." : null;
        }
        catch (InvalidObjectNameException e)
        {
            return e.Message;
        }
    }
}
