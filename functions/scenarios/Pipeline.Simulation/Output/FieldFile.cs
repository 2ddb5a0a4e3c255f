using Parquet;
using Parquet.Schema;

namespace Pipeline.Simulation.Output;

/// <summary>The fields of one output as a Parquet file: a row a cell, with step, time and place, and a column a field.</summary>
internal static class FieldFile
{
    /// <summary>Writes a row group for each band of the grid. With a label, the first column is <c>run</c>.</summary>
    public static async Task WriteAsync(
        Stream stream, StoredSnapshot output, long step, ProgramPlan plan, string? label, CancellationToken ct)
    {
        DataField[] labels = label is null ? [] : [new DataField<string>("run")];
        var (stepField, timeField) = (new DataField<long>("step"), new DataField<double>("time"));
        var rowField = new DataField<double>(plan.Rows?.Name ?? "row");
        var columnField = new DataField<double>(plan.Columns?.Name ?? "column");
        var fields = output.FieldNames.Select(name => new DataField<double>(name)).ToArray();
        var schema = new ParquetSchema([.. labels, stepField, timeField, rowField, columnField, .. fields]);
        await using var writer = await ParquetWriter.CreateAsync(schema, stream, cancellationToken: ct);
        foreach (var band in TileFormat.BandsOf(output.Shape).DefaultIfEmpty())
        {
            using var group = writer.CreateRowGroup();
            var values = new double[band.Count];
            if (label is not null) await group.WriteAsync(labels[0], Enumerable.Repeat(label, band.Count).ToList());
            await group.WriteAsync<long>(stepField, Enumerable.Repeat(step, band.Count).ToArray(), cancellationToken: ct);
            await WriteAsync(timeField, _ => output.Header.Time);
            await WriteAsync(rowField, cell => At(plan.Rows, band.Top + (cell / band.Width)));
            await WriteAsync(columnField, cell => At(plan.Columns, band.Left + (cell % band.Width)));
            foreach (var field in fields)
                await group.WriteAsync<double>(field, await output.ReadAsync(field.Name, band, ct), cancellationToken: ct);
            group.CompleteValidate();

            async Task WriteAsync(DataField field, Func<int, double> valueOf)
            {
                for (var cell = 0; cell < values.Length; cell++) values[cell] = valueOf(cell);
                await group.WriteAsync<double>(field, values, cancellationToken: ct);
            }
        }
    }

    private static double At(FieldAxis? axis, int index) => axis is null ? index : axis.First + index * axis.Spacing;
}
