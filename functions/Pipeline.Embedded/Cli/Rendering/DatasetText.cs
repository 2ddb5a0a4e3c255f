using System.Globalization;
using Pipeline.Sql;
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
        var shown = new HashSet<string>();
        foreach (var dataset in datasets)
            NoteHealth(context, dataset with { Warnings = [.. dataset.Warnings?.Where(shown.Add) ?? []] });
    }

    /// <summary>Says what is wrong with a dataset, and lists the files that were copied into its folder and have not become rows.</summary>
    public static void NoteHealth(CliContext context, DatasetView dataset)
    {
        var ofUnloaded = UnloadedList.Describe(dataset.Name, dataset.UnloadedCount ?? 0);
        JobText.Warn(context, [.. (dataset.Warnings ?? []).Where(warning => !warning.Contains(ofUnloaded, StringComparison.Ordinal))]);
        if (dataset is not { UnloadedCount: { } count, Unloaded: { } files }) return;
        JobText.Warn(context, [$"{ofUnloaded}."]);
        foreach (var file in files) context.Note(Shown.Text($"  {file.Path}: {file.Reason} {file.Remedy}"));
        if (count > files.Count) context.Note($"  And {Shown.Number(count - files.Count)} more.");
    }

    /// <summary>Writes the columns of a dataset as the answer.</summary>
    public static void AnswerColumns(CliContext context, DatasetView dataset) => context.Answer(
        dataset, CliJson.Readable.DatasetView,
        (writer, one) => CsvText.Write(writer, ["name", "type", "nullable"], one.Columns ?? [], c => [c.Name, c.Type, c.Nullable ? "true" : "false"]),
        one =>
        {
            context.Out.Write(Columns(one.Columns ?? []).Render(context.Out.Width, out _));
            context.Out.WriteLine($"{Shown.Number(one.Rows ?? 0)} rows, {Shown.Count(one.Files, "file")}, {ByteSize.Format(one.Bytes)}{(one.Version is { } version ? $", version {Shown.Number(version)}" : "")}");
            if (one.Comment is { } comment) context.Out.WriteLine(Shown.Text(comment));
            foreach (var constraint in one.Constraints ?? []) context.Out.WriteLine($"Constraint {Shown.Text(constraint)}");
            foreach (var (name, value) in one.Options?.AsEnumerable() ?? []) context.Out.WriteLine(Shown.Text($"Option {name} = {value}"));
            if (one.ClusterColumns is { } keys) context.Out.WriteLine($"Clustered by {Shown.Text(string.Join(", ", keys))}");
        });

    /// <summary>Writes the versions of a dataset as the answer.</summary>
    public static void Answer(CliContext context, DatasetVersionView[] versions) => context.AnswerList(
        versions, CliJson.Readable.DatasetVersionViewArray,
        (writer, all) => CsvText.Write(writer, ["version", "at", "operation", "filesAdded", "filesRemoved", "rowsAdded"], all,
            v => [CsvText.Number(v.Version), v.At.ToString("O", CultureInfo.InvariantCulture), v.Operation, CsvText.Number(v.FilesAdded), CsvText.Number(v.FilesRemoved), CsvText.Number(v.RowsAdded)]),
        TextTable.Of([new("version", true), new("time"), new("operation"), new("files added", true), new("removed", true), new("rows added", true)], versions,
            v => [v.Version.ToString(CultureInfo.InvariantCulture), v.At.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture), v.Operation, Shown.Number(v.FilesAdded), Shown.Number(v.FilesRemoved), Shown.Number(v.RowsAdded)])
            .WithOptional(3, "user", [.. versions.Select(version => version.User)]),
        none: "The dataset has no versions yet: it is a plain folder until a job, a stream or an upload modifies it.");

    private static TextTable Table(DatasetView[] datasets)
    {
        var hasSchemas = datasets.Any(dataset => dataset.Schema is not null);
        return WithoutUnused(
            [.. datasets.OrderBy(dataset => dataset.Schema, StringComparer.Ordinal)],
            (new("schema"), d => hasSchemas ? d.Schema ?? SchemaNames.Public : null), (new("dataset"), d => d.Name),
            (new("files", true), d => Shown.Number(d.Files)), (new("size", true), d => ByteSize.Format(d.Bytes)),
            (new("health"), d => d.Health),
            (new("not loaded", true), d => d.UnloadedCount is { } count ? Shown.Count(count, "file") : null),
            (new("partitioned by"), d => string.Join(", ", d.PartitionColumns)), (new("comment"), d => d.Comment));
    }

    private static TextTable Columns(IReadOnlyList<DatasetColumn> columns) => WithoutUnused(
        columns, (new("column"), c => c.Name), (new("type"), c => c.Type), (new("nulls"), c => c.Nullable ? "allowed" : "never"),
        (new("default"), c => c.Default), (new("comment"), c => c.Comment));

    // A column that is null in every row is left out.
    private static TextTable WithoutUnused<T>(IReadOnlyList<T> rows, params (TextTable.Column Head, Func<T, string?> Cell)[] columns)
    {
        var used = columns.Where(column => rows.Count == 0 || rows.Any(row => column.Cell(row) is not null)).ToList();
        return TextTable.Of([.. used.Select(column => column.Head)], rows, row => [.. used.Select(column => column.Cell(row) ?? "")]);
    }

    private static void WriteCsv(TextWriter writer, DatasetView[] datasets) => CsvText.Write(
        writer, ["name", "files", "bytes", "partitionColumns"], datasets,
        d => [d.Name, CsvText.Number(d.Files), CsvText.Number(d.Bytes), string.Join(' ', d.PartitionColumns)]);
}
