using Parquet;
using Parquet.Schema;
using Pipeline.Grid.Applications;
using Pipeline.Jobs;

namespace Pipeline.Grid.Assimilation;

/// <summary>A Parquet file of results: the unit that a row is of, the application's own columns, and the row's provenance.</summary>
internal sealed class ResultFile : IAsyncDisposable
{
    private readonly ParquetWriter _writer;
    private readonly IReadOnlyList<ResultField> _fields;
    private readonly DataField[] _columns;
    private readonly List<string> _units = [];
    private readonly List<object?[]> _rows = [];
    private readonly List<object?[]> _provenances = [];
    private int _kilobytes;

    private ResultFile(ParquetWriter writer, IReadOnlyList<ResultField> fields, DataField[] columns) => (_writer, _fields, _columns) = (writer, fields, columns);

    /// <summary>Rows that are not written yet. Each kilobyte of a binary value counts as one more.</summary>
    public int Waiting => _rows.Count + _kilobytes;

    /// <summary>The columns of the job's result, which leaves the provenance out: it differs from run to run.</summary>
    public IReadOnlyList<ResultColumn> Columns => [new(_columns[0].Name, "VARCHAR"), .. _fields.Select((f, i) => new ResultColumn(_columns[i + 1].Name, SqlType(f.Type)))];

    public static async Task<ResultFile> CreateAsync(Stream content, IReadOnlyList<ResultField> fields, CancellationToken cancellationToken)
    {
        var unit = fields.Any(f => string.Equals(f.Name, "unit", StringComparison.OrdinalIgnoreCase)) ? "work_unit" : "unit";
        if (fields.FirstOrDefault(field => Provenance.Columns.Contains(field.Name, StringComparer.OrdinalIgnoreCase)) is { } reserved)
            throw new InvalidDataException($"The column name '{reserved.Name}' is reserved for the provenance of rows. Rename the column.");
        DataField[] columns =
            [new DataField<string>(unit), .. fields.Select(Column), .. Provenance.Columns.Select(name => new DataField<string>(name))];
        return new ResultFile(await ParquetWriter.CreateAsync(new ParquetSchema(columns), content, cancellationToken: cancellationToken), fields, columns);
    }

    public void Add(string unit, IReadOnlyList<object?[]> rows, object?[] provenance)
    {
        foreach (var row in rows)
        {
            if (row.Length != _fields.Count)
                throw new InvalidDataException($"A row of work unit '{unit}' has {row.Length} values; there are {_fields.Count} columns.");
            _units.Add(unit);
            _rows.Add(row);
            _provenances.Add(provenance);
            _kilobytes += row.OfType<byte[]>().Sum(bytes => bytes.Length >> 10);
        }
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        using var group = _writer.CreateRowGroup();
        await group.WriteAsync(_columns[0], _units);
        for (var i = 0; i < _fields.Count; i++)
        {
            var (column, place) = (_columns[i + 1], i);
            if (_fields[i].Type == typeof(string))
                await group.WriteAsync(column, _rows.Select(r => (string)r[place]!).ToList());
            else if (_fields[i].Type == typeof(byte[]))
                await group.WriteAsync(column, _rows.Select(r => (byte[]?)r[place]).ToList());
            else if (_fields[i].Type == typeof(long))
                await group.WriteAsync<long>(column, Values<long>(place), cancellationToken: cancellationToken);
            else if (_fields[i].Type == typeof(double))
                await group.WriteAsync<double>(column, Values<double>(place), cancellationToken: cancellationToken);
            else
                await group.WriteAsync<bool>(column, Values<bool>(place), cancellationToken: cancellationToken);
        }
        foreach (var (index, column) in _columns[(_fields.Count + 1)..].Index())
            await group.WriteAsync(column, _provenances.ConvertAll(values => (string)values[index]!));
        group.CompleteValidate();
        _provenances.Clear();
        _units.Clear();
        _rows.Clear();
        _kilobytes = 0;
    }

    public ValueTask DisposeAsync() => _writer.DisposeAsync();

    private ReadOnlyMemory<T?> Values<T>(int place)
        where T : struct => _rows.Select(r => (T?)r[place]).ToArray();

    private static DataField Column(ResultField field) =>
        field.Type == typeof(string) ? new DataField<string>(field.Name)
        : field.Type == typeof(byte[]) ? new DataField<byte[]>(field.Name)
        : field.Type == typeof(long) ? new DataField<long?>(field.Name)
        : field.Type == typeof(double) ? new DataField<double?>(field.Name)
        : field.Type == typeof(bool) ? new DataField<bool?>(field.Name)
        : throw new InvalidDataException($"Column '{field.Name}' has the type {field.Type.Name}; results support strings, integers, floats and booleans.");

    private static string SqlType(Type type) => type == typeof(string) ? "VARCHAR" : type == typeof(byte[]) ? "BLOB"
        : type == typeof(long) ? "BIGINT" : type == typeof(double) ? "DOUBLE" : "BOOLEAN";
}
