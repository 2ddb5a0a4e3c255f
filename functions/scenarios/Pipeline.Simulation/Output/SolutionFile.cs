using Parquet;
using Parquet.Schema;

namespace Pipeline.Simulation.Output;

/// <summary>A solver's solution as a Parquet file: one row per element, after the columns of the final diagnostics.</summary>
internal static class SolutionFile
{
    private const int RowGroupRows = 1 << 20;

    public static async Task<Stream> WriteAsync(string name, double[] solution, FigureRow last, CancellationToken ct)
    {
        var (step, index, value) = (new DataField<long>("step"), new DataField<long>("index"), new DataField<double>(name));
        var constants = last.Names.Prepend("time").Select(n => new DataField<double>(n)).ToArray();
        var stream = new MemoryStream();
        var schema = new ParquetSchema([step, .. constants, index, value]);
        await using (var writer = await ParquetWriter.CreateAsync(schema, stream, cancellationToken: ct))
        {
            for (var first = 0; first < solution.Length; first += RowGroupRows)
            {
                var count = Math.Min(RowGroupRows, solution.Length - first);
                using var group = writer.CreateRowGroup();
                await group.WriteAsync<long>(step, Enumerable.Repeat(last.Step, count).ToArray(), cancellationToken: ct);
                foreach (var (field, constant) in constants.Zip(last.Values.Prepend(last.Time)))
                    await group.WriteAsync<double>(field, Enumerable.Repeat(constant, count).ToArray(), cancellationToken: ct);
                await group.WriteAsync<long>(index, Enumerable.Range(first, count).Select(i => (long)i).ToArray(), cancellationToken: ct);
                await group.WriteAsync<double>(value, solution.AsMemory(first, count), cancellationToken: ct);
                group.CompleteValidate();
            }
        }
        stream.Position = 0;
        return stream;
    }
}
