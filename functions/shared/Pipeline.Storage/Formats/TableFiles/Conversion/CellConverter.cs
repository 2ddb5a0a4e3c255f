using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Converts cells to the columns that were chosen for them: spells each as DuckDB reads it, and has them cast.</summary>
internal static class CellConverter
{
    /// <summary>Writes the rows of a file as Parquet.</summary>
    /// <exception cref="FormatException">A cell does not fit the type that its column must have.</exception>
    public static async Task ConvertAsync(
        ICellReader reader, IReadOnlyList<CellColumn> columns, ReadContext context, string target, TaskFolder folder, CancellationToken ct)
    {
        var path = folder.File("cells.parquet");
        var casts = columns.Select(ColumnCast.Of).ToList();
        var spellers = columns.Select(column => CellSpeller.For(column, context)).ToList();
        await using (var cells = await CellFile.CreateAsync(path, columns.Count, ct))
        {
            while (reader.Read())
            {
                for (var i = 0; i < columns.Count; i++)
                {
                    var cell = reader[columns[i].Index];
                    if (!spellers[i].TrySpell(cell, out var spelled)) throw casts[i].Misfit($"line {reader.Line}", cell.Text.ToString());
                    cells.Add(i, spelled);
                }

                await cells.EndRowAsync(reader.Line, ct);
            }

            await cells.FlushAsync(ct);
        }

        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        await CellCast.WriteAsync(session, path, casts, target, ct, hasLines: true);
        PortableFile.Delete(path);
    }
}
