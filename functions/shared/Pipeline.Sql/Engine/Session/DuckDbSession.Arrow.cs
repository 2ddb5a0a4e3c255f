using System.Runtime.InteropServices;
using Apache.Arrow;
using Apache.Arrow.C;
using Apache.Arrow.Ipc;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    // DuckDB gives some two thousand rows at a time; readers of the file want more.
    private const int RowsPerBatch = 1 << 16;

    /// <summary>Runs a query into an Arrow IPC file. DuckDB itself makes the columns, so that nested types stay what they are.</summary>
    /// <param name="query">A query without parameters.</param>
    /// <param name="columns">Its result's columns.</param>
    /// <param name="path">The file; replaced if it exists.</param>
    /// <param name="cancellationToken">Interrupts the query; the file is then incomplete.</param>
    /// <returns>The number of rows.</returns>
    internal Task<long> WriteArrowAsync(string query, IReadOnlyList<ColumnSchema> columns, string path, CancellationToken cancellationToken)
    {
        var sql = ArrowColumns.Select(query, columns);
        return StreamAsync(sql, (result, stop) => WriteArrow(result, columns, path, stop), cancellationToken);
    }

    private static long WriteArrow(
        StreamingResult result, IReadOnlyList<ColumnSchema> columns, string path, CancellationToken cancellationToken)
    {
        using var options = NativeMethods.Arrow.DuckDBResultGetArrowOptions(ref result.Native);
        var schema = ArrowColumns.Describe(SchemaOf(ref result.Native, options), columns);
        using var file = File.Create(path);
        using var writer = new ArrowFileWriter(file, schema);
        writer.WriteStart();
        var start = file.Position;
        var (batches, rows) = (new List<RecordBatch>(), 0);
        var totalRows = 0L;
        while (BatchOf(result, options, schema) is { } batch)
        {
            cancellationToken.ThrowIfCancellationRequested();
            batches.Add(batch);
            rows += batch.Length;
            totalRows += batch.Length;
            if (rows >= RowsPerBatch) Flush();
        }

        Flush();
        if (file.Position == start)
        {
            // The file's writer puts the schema before the first batch. Readers of the stream within the file need it without one, too.
            using var empty = new ArrowStreamWriter(file, schema, leaveOpen: true);
            empty.WriteStart();
        }

        writer.WriteEnd();
        return totalRows;

        void Flush()
        {
            if (rows == 0) return;
            using var whole = batches is [var only] ? only : new RecordBatch(schema, schema.FieldsList.Select((_, i) =>
                ArrowArrayConcatenator.Concatenate([.. batches.Select(b => b.Column(i))])), rows);
            writer.WriteRecordBatch(whole);
            foreach (var written in batches) written.Dispose();
            batches.Clear();
            rows = 0;
        }
    }

    private static unsafe Schema SchemaOf(ref DuckDBResult result, DuckDBArrowOptions options)
    {
        var count = (int)NativeMethods.Query.DuckDBColumnCount(ref result);
        var types = new DuckDBLogicalType[count];
        var (typeHandles, names) = (new nint[count], new nint[count]);
        var schema = CArrowSchema.Create();
        try
        {
            for (var i = 0; i < count; i++)
            {
                types[i] = NativeMethods.Query.DuckDBColumnLogicalType(ref result, i);
                typeHandles[i] = types[i].DangerousGetHandle();
                names[i] = Marshal.StringToCoTaskMemUTF8(NativeMethods.Query.DuckDBColumnName(ref result, i));
            }

            fixed (nint* type = typeHandles, name = names)
            {
                using var error = NativeMethods.Arrow.DuckDBToArrowSchema(options, (nint)type, (nint)name, (ulong)count, (nint)schema);
                Check(error);
            }

            return CArrowSchemaImporter.ImportSchema(schema);
        }
        finally
        {
            foreach (var type in types) type?.Dispose();
            foreach (var name in names) Marshal.FreeCoTaskMem(name);
            CArrowSchema.Free(schema);
        }
    }

    private static unsafe RecordBatch? BatchOf(StreamingResult result, DuckDBArrowOptions options, Schema schema)
    {
        using var chunk = result.Fetch();
        if (chunk is null) return null;
        var array = CArrowArray.Create();
        try
        {
            using var error = NativeMethods.Arrow.DuckDBDataChunkToArrow(options, chunk, (nint)array);
            Check(error);
            return CArrowArrayImporter.ImportRecordBatch(array, schema);
        }
        finally
        {
            CArrowArray.Free(array);
        }
    }

    private static void Check(DuckDBErrorData error)
    {
        if (!error.IsInvalid && NativeMethods.ErrorData.DuckDBErrorDataHasError(error))
            throw new InvalidOperationException($"DuckDB cannot write the result as Arrow: {NativeMethods.ErrorData.DuckDBErrorDataMessage(error)}");
    }
}
