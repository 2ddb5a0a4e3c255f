using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Apache.Arrow;
using Apache.Arrow.Arrays;
using Apache.Arrow.Compression;
using Apache.Arrow.Ipc;
using Apache.Arrow.Types;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of Arrow IPC files, also known as Feather. Their values go through JSON with the types of their schema: DuckDB could take the columns as they lie
/// in memory, but then a damaged file would bring the process down.
/// </summary>
internal static class ArrowTable
{
    /// <summary>Writes the table as Parquet.</summary>
    /// <param name="file">The file.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <exception cref="FormatException">It is damaged, or has a type that no column can have.</exception>
    public static async Task<string> ConvertAsync(string file, TaskFolder folder, CancellationToken ct)
    {
        try
        {
            await using var content = File.OpenRead(file);
            var isFile = content.ReadByte() == 'A';
            ArrowSchemaGuard.Check(content, isFile);
            using var reader = isFile ? new ArrowFileReader(content, new CompressionCodecFactory()) : new ArrowStreamReader(content, new CompressionCodecFactory());
            var lines = folder.File("arrow.jsonl");
            var schema = await WriteAsync(reader, lines, ct);
            return await ReadAsync(lines, schema, folder, ct);
        }
        catch (SqlException e)
        {
            throw new FormatException($"Its schema is not supported: {e.Message}", e);
        }
        catch (Exception e) when (IsCorruption(e))
        {
            throw new FormatException($"It is not a readable Arrow file: {e.Message}", e);
        }
    }

    // Apache.Arrow has no exception type for corrupt input, and sometimes throws Exception itself.
    private static bool IsCorruption(Exception e) => e.GetType() == typeof(Exception)
        || e is InvalidDataException or InvalidOperationException or IndexOutOfRangeException or ArgumentException or OverflowException
            or NotSupportedException or NotImplementedException or SqlExecutionException or EndOfStreamException or NullReferenceException
            or KeyNotFoundException or InvalidCastException;

    private static async Task<Schema> WriteAsync(ArrowStreamReader reader, string lines, CancellationToken ct)
    {
        await using var output = File.Create(lines);
        Schema? schema = null;
        await using var json = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true });
        while (await reader.ReadNextRecordBatchAsync(ct) is { } batch)
        {
            using var rows = batch;
            schema = batch.Schema;
            for (var row = 0; row < batch.Length; row++)
            {
                json.WriteStartArray();
                for (var column = 0; column < batch.ColumnCount; column++) Write(json, batch.Column(column), row);
                json.WriteEndArray();
                await json.FlushAsync(ct);
                json.Reset();
                output.WriteByte((byte)'\n');
            }
        }

        return schema ?? reader.Schema;
    }

    private static async Task<string> ReadAsync(string lines, Schema schema, TaskFolder folder, CancellationToken ct)
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var fields = schema.FieldsList.Select((f, i) => (f.Name, Type: TypeOf(f.DataType), Value: $"json[{i + 1}]")).ToList();
        var select = fields.Select(f => f.Type == "BLOB" ? $"from_base64({f.Value}->>'$') AS {SqlText.Name(f.Name)}"
            : f.Type == "VARCHAR" ? $"{f.Value}->>'$' AS {SqlText.Name(f.Name)}" : $"CAST({f.Value} AS {f.Type}) AS {SqlText.Name(f.Name)}");
        var target = folder.File("table.parquet");
        await session.WriteResultAsync(
            $"SELECT {string.Join(", ", select)} FROM read_json({SqlText.File(lines)}, format = 'newline_delimited', records = false, columns = {{json: 'JSON[]'}})",
            [.. fields.Select(f => new ColumnSchema(f.Name, f.Type))], target, "zstd", [], ct);
        return target;
    }

    private static string TypeOf(IArrowType type) => type switch
    {
        BooleanType => "BOOLEAN",
        Int8Type => "TINYINT",
        Int16Type => "SMALLINT",
        Int32Type => "INTEGER",
        Int64Type => "BIGINT",
        UInt8Type => "UTINYINT",
        UInt16Type => "USMALLINT",
        UInt32Type => "UINTEGER",
        UInt64Type => "UBIGINT",
        FloatType or HalfFloatType => "FLOAT",
        DoubleType => "DOUBLE",
        Decimal128Type number => string.Create(CultureInfo.InvariantCulture, $"DECIMAL({number.Precision},{number.Scale})"),
        Date32Type or Date64Type => "DATE",
        TimestampType time => string.IsNullOrEmpty(time.Timezone) ? "TIMESTAMP" : "TIMESTAMP WITH TIME ZONE",
        Time32Type or Time64Type => "TIME",
        BinaryType or LargeBinaryType or FixedSizeBinaryType => "BLOB",
        DictionaryType dictionary => TypeOf(dictionary.ValueType),
        MapType map => $"{TypeOf(map.KeyValueType)}[]",
        ListType list => $"{TypeOf(list.ValueDataType)}[]",
        LargeListType list => $"{TypeOf(list.ValueDataType)}[]",
        StructType row => $"STRUCT({string.Join(", ", row.Fields.Select(f => $"{SqlText.Name(f.Name)} {TypeOf(f.DataType)}"))})",
        _ => "VARCHAR",
    };

    private static void Write(Utf8JsonWriter json, IArrowArray array, int i)
    {
        switch (array)
        {
            case var _ when array.IsNull(i):
                json.WriteNullValue();
                break;
            case DictionaryArray values:
                Write(json, values.Dictionary, Convert.ToInt32(ValueOf(values.Indices, i), CultureInfo.InvariantCulture));
                break;
            case ListArray values:
                WriteList(json, values.Values, values.ValueOffsets[i], values.ValueOffsets[i + 1]);
                break;
            case LargeListArray values:
                WriteList(json, values.Values, (int)values.ValueOffsets[i], (int)values.ValueOffsets[i + 1]);
                break;
            case StructArray values:
                json.WriteStartObject();
                foreach (var (field, column) in ((StructType)values.Data.DataType).Fields.Zip(values.Fields))
                {
                    json.WritePropertyName(field.Name);
                    Write(json, column, i);
                }

                json.WriteEndObject();
                break;
            default:
                WriteValue(json, ValueOf(array, i));
                break;
        }
    }

    private static void WriteList(Utf8JsonWriter json, IArrowArray values, int first, int end)
    {
        json.WriteStartArray();
        for (var i = first; i < end; i++) Write(json, values, i);
        json.WriteEndArray();
    }

    private static void WriteValue(Utf8JsonWriter json, object? value)
    {
        switch (value)
        {
            case bool truth:
                json.WriteBooleanValue(truth);
                break;
            case byte[] bytes:
                json.WriteBase64StringValue(bytes);
                break;
            case double number when double.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            case DateOnly day:
                json.WriteStringValue(day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture));
                break;
            case DateTimeOffset time:
                json.WriteStringValue(time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture));
                break;
            case TimeOnly time:
                json.WriteStringValue(time.ToString("HH:mm:ss.ffffff", CultureInfo.InvariantCulture));
                break;
            case long or int or short or sbyte or ulong or uint or ushort or byte:
                json.WriteRawValue(Convert.ToString(value, CultureInfo.InvariantCulture)!, skipInputValidation: true);
                break;
            default:
                json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }

    private static object? ValueOf(IArrowArray array, int i) => array switch
    {
        BooleanArray values => values.GetValue(i),
        Int8Array values => values.GetValue(i),
        Int16Array values => values.GetValue(i),
        Int32Array values => values.GetValue(i),
        Int64Array values => values.GetValue(i),
        UInt8Array values => values.GetValue(i),
        UInt16Array values => values.GetValue(i),
        UInt32Array values => values.GetValue(i),
        UInt64Array values => values.GetValue(i),
        HalfFloatArray values => (double?)values.GetValue(i),
        FloatArray values => (double?)values.GetValue(i),
        DoubleArray values => values.GetValue(i),
        Date32Array values => values.GetDateOnly(i),
        Date64Array values => values.GetDateOnly(i),
        TimestampArray values => values.GetTimestamp(i),
        Time32Array values => values.GetTime(i),
        Time64Array values => values.GetTime(i),
        // Texts are binary arrays, too, and decimals arrays of bytes.
        StringArray or LargeStringArray or StringViewArray => Encoding.UTF8.GetString(Bytes(array, i)),
        Decimal128Array values => values.GetString(i),
        BinaryArray or LargeBinaryArray => Bytes(array, i).ToArray(),
        FixedSizeBinaryArray values => values.GetBytes(i).ToArray(),
        _ => throw new NotSupportedException($"A column has the unsupported type {array.Data.DataType.Name}. Save the table as Parquet."),
    };

    // Apache.Arrow trusts the offsets in a file, and reads outside its buffers if they are corrupt. Slicing checks them.
    private static ReadOnlySpan<byte> Bytes(IArrowArray array, int i)
    {
        var (buffers, at) = (array.Data.Buffers, array.Offset + i);
        switch (array)
        {
            case BinaryArray:
                var offsets = MemoryMarshal.Cast<byte, int>(buffers[1].Span);
                return buffers[2].Span[offsets[at]..offsets[at + 1]];
            case LargeBinaryArray:
                var large = MemoryMarshal.Cast<byte, long>(buffers[1].Span);
                return buffers[2].Span[checked((int)large[at])..checked((int)large[at + 1])];
            default:
                // A view is a length, then up to 12 bytes, or a prefix, a buffer index and an offset.
                var view = buffers[1].Span.Slice(checked(16 * at), 16);
                var fields = MemoryMarshal.Cast<byte, int>(view);
                return fields[0] <= 12 ? view.Slice(4, fields[0]) : buffers[2 + fields[2]].Span.Slice(fields[3], fields[0]);
        }
    }
}
