using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Datasets in each of the formats.</summary>
internal static class DatasetText
{
    /// <summary>Writes a dataset as the answer.</summary>
    public static void Answer(CliContext context, DatasetView dataset) => context.Answer(
        dataset, CliJson.Readable.DatasetView, (writer, one) => WriteCsv(writer, [one]),
        one => context.Out.WriteLine($"{Shown.Text(one.Name)}: {Shown.Count(one.Files, "file")}, {ByteSize.Format(one.Bytes)}"));

    /// <summary>Says how many rows an upload has added and removed, and how it has changed the columns.</summary>
    public static void NoteUpload(CliContext context, DatasetView dataset, bool replaced)
    {
        if (dataset.Upload is not { } upload)
        {
            // The log of a Delta table has said which rows count.
            if (dataset.Rows is { } rows) context.Note($"The dataset now has {Shown.Count(rows, "row")}.");
            return;
        }

        var cause = upload.RowsRemoved == 0 || replaced ? "."
            : " that earlier files of the same name had. To keep such rows, use --append.";
        context.Note($"Added {Shown.Count(upload.RowsAdded, "row")} and removed {Shown.Number(upload.RowsRemoved)}{cause}");
        JobText.Warn(context, upload.Warnings);
    }

    /// <summary>Writes a list of datasets as the answer.</summary>
    public static void Answer(CliContext context, DatasetView[] datasets)
    {
        context.AnswerList(
            datasets, CliJson.Readable.DatasetViewArray, WriteCsv, Table(datasets), none: "There are no datasets yet; 'upload PATH DATASET' creates one.");
        foreach (var fault in datasets.Select(d => d.Fault).OfType<string>()) context.Note(Shown.Text(fault));
    }

    /// <summary>Writes the columns of a dataset as the answer.</summary>
    public static void AnswerColumns(CliContext context, DatasetView dataset) => context.Answer(
        dataset, CliJson.Readable.DatasetView,
        (writer, one) => CsvText.Write(writer, ["name", "type", "nullable"], one.Columns ?? [], c => [c.Name, c.Type, c.Nullable ? "true" : "false"]),
        one =>
        {
            context.Out.Write(TextTable.Of([new("column"), new("type"), new("nulls")], one.Columns ?? [], c => [c.Name, c.Type, c.Nullable ? "allowed" : "never"]).Render(context.Out.Width, out _));
            context.Out.WriteLine($"{Shown.Number(one.Rows ?? 0)} rows, {Shown.Count(one.Files, "file")}, {ByteSize.Format(one.Bytes)}{(one.Version is { } version ? $", version {Shown.Number(version)}" : "")}");
            if (one.ClusterColumns is { } keys) context.Out.WriteLine($"Clustered by {Shown.Text(string.Join(", ", keys))}");
        });

    /// <summary>Writes the versions of a dataset as the answer.</summary>
    public static void Answer(CliContext context, DatasetVersionView[] versions) => context.AnswerList(
        versions, CliJson.Readable.DatasetVersionViewArray,
        (writer, all) => CsvText.Write(writer, ["version", "at", "operation", "filesAdded", "filesRemoved", "rowsAdded"], all,
            v => [CsvText.Number(v.Version), v.At.ToString("O", CultureInfo.InvariantCulture), v.Operation, CsvText.Number(v.FilesAdded), CsvText.Number(v.FilesRemoved), CsvText.Number(v.RowsAdded)]),
        TextTable.Of([new("version", true), new("time"), new("operation"), new("files added", true), new("removed", true), new("rows added", true)], versions,
            v => [v.Version.ToString(CultureInfo.InvariantCulture), v.At.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture), v.Operation, Shown.Number(v.FilesAdded), Shown.Number(v.FilesRemoved), Shown.Number(v.RowsAdded)]),
        none: "The dataset has no versions yet: it is a plain folder until a job, a stream or an upload modifies it.");

    private static TextTable Table(DatasetView[] datasets) => TextTable.Of(
        [new("dataset"), new("files", true), new("size", true), new("partitioned by")],
        datasets,
        d => [d.Name, Shown.Number(d.Files), ByteSize.Format(d.Bytes), string.Join(", ", d.PartitionColumns)]);

    private static void WriteCsv(TextWriter writer, DatasetView[] datasets) => CsvText.Write(
        writer, ["name", "files", "bytes", "partitionColumns"], datasets,
        d => [d.Name, CsvText.Number(d.Files), CsvText.Number(d.Bytes), string.Join(' ', d.PartitionColumns)]);
}
