using System.Globalization;
using Parquet;
using Parquet.Schema;

namespace Pipeline.Storage.NetCdf;

/// <summary>A variable as a column. Its values repeat along the dimensions of the table that it lacks.</summary>
internal abstract class NetCdfColumn(DataField field, string type)
{
    public DataField Field { get; } = field;

    public DatasetColumn Schema => new(Field.Name, type, Nullable: true);

    /// <summary>For each dimension of the variable, its position among the table's.</summary>
    public IReadOnlyList<int> Axes { get; private set; } = [];

    /// <summary>The indices along a dimension that has no coordinates.</summary>
    public static NetCdfColumn OfIndices(string name, int axis) => new ValueColumn<long>(
        new DataField<long?>(name), "BIGINT", slab => [.. Enumerable.Range(0, slab.Cells).Select(i => (long?)(slab.Ranges[0].Start + i))])
    {
        Axes = [axis],
    };

    public static NetCdfColumn Of(NetCdfVariable variable, IReadOnlyList<int> axes, ReadReport report)
    {
        var column = variable is TextVariable text ? new StringColumn(text.Name, text.Read) : Of((NumericVariable)variable, report);
        column.Axes = axes;
        return column;
    }

    public abstract Task WriteAsync(ParquetRowGroupWriter group, Slab slab, CancellationToken ct);

    /// <summary>The least and the greatest value in a range of a variable of one dimension.</summary>
    public virtual ChunkStatistics StatisticsOf((long Start, int Count) range) => ChunkStatistics.Unknown;

    private static NetCdfColumn Of(NumericVariable variable, ReadReport report)
    {
        var (name, values) = (variable.Name, new CfValues(variable));
        return (TimeOf(variable, report), values) switch
        {
            ({ HasTimestamps: true } time, _) => new ValueColumn<DateTime>(
                new DateTimeDataField(name, DateTimeFormat.Timestamp, isAdjustedToUTC: false, DateTimeTimeUnit.Micros, isNullable: true),
                "TIMESTAMP",
                slab => Array.ConvertAll(values.ReadTimes(slab), n => n is null ? (DateTime?)null : time.ToTimestamp(n.Value))),
            ({ } time, _) => new StringColumn(
                name, slab => Array.ConvertAll(values.ReadTimes(slab), n => n is null ? null : time.ToText(n.Value))),
            (_, { IsInteger: true, ExceedsInt64: true }) => Typed("UBIGINT", slab => values.ReadIntegers<ulong>(slab, n => (ulong)n)),
            (_, { IsInteger: true }) => Typed("BIGINT", slab => values.ReadIntegers<long>(slab, n => (long)n)),
            (_, { IsSingle: true }) => Typed("FLOAT", slab => values.ReadFloats(slab, n => (float)n)),
            _ => Typed("DOUBLE", slab => values.ReadFloats(slab, n => n)),
        };

        NetCdfColumn Typed<T>(string sqlType, Func<Slab, T?[]> read) where T : struct, IFormattable =>
            new ValueColumn<T>(new DataField<T?>(name), sqlType, read);
    }

    private static CfTime? TimeOf(NumericVariable variable, ReadReport report)
    {
        try
        {
            var time = CfTime.Parse(variable.Attribute("units") as string, variable.Attribute("calendar") as string);
            if (time is { HasNanoseconds: true }) report.Add($"Rounded '{variable.Name}' to microseconds.");
            if (time is { HasTimestamps: false })
                report.Add($"Read '{variable.Name}' as strings: its calendar has dates that timestamps lack.");
            return time;
        }
        catch (FormatException e)
        {
            report.Add($"Read '{variable.Name}' as numbers, not as times: {e.Message}.");
            return null;
        }
    }

    private T[] Broadcast<T>(Slab slab, Func<Slab, T[]> read)
    {
        var own = read(new Slab([.. Axes.Select(axis => slab.Ranges[axis])]));
        if (Axes.SequenceEqual(Enumerable.Range(0, slab.Ranges.Count))) return own;
        var strides = new int[slab.Ranges.Count];
        for (int i = Axes.Count - 1, stride = 1; i >= 0; stride *= slab.Ranges[Axes[i--]].Count) strides[Axes[i]] = stride;
        var all = new T[slab.Cells];
        Fill(all, 0, 0);
        return all;

        void Fill(Span<T> into, int axis, int from)
        {
            Nesting.EnsureStack();
            var count = slab.Ranges[axis].Count;
            for (int i = 0, length = into.Length / Math.Max(1, count); i < count && length > 0; i++, from += strides[axis])
            {
                if (length == 1) into[i] = own[from];
                else Fill(into.Slice(i * length, length), axis + 1, from);
            }
        }
    }

    private sealed class ValueColumn<T>(DataField field, string type, Func<Slab, T?[]> read) : NetCdfColumn(field, type)
        where T : struct, IFormattable
    {
        public override async Task WriteAsync(ParquetRowGroupWriter group, Slab slab, CancellationToken ct) =>
            await group.WriteAsync<T>(Field, Broadcast(slab, read).AsMemory(), cancellationToken: ct);

        public override ChunkStatistics StatisticsOf((long Start, int Count) range)
        {
            var values = read(new Slab([range]));
            var format = typeof(T) == typeof(DateTime) ? "yyyy-MM-dd HH:mm:ss.ffffff" : null;
            return new ChunkStatistics(
                Text(values.Min()), Text(values.Max()), Array.TrueForAll(values, value => value.HasValue) ? 0 : null);

            string? Text(T? value) => value?.ToString(format, CultureInfo.InvariantCulture);
        }
    }

    private sealed class StringColumn(string name, Func<Slab, string?[]> read) : NetCdfColumn(new DataField<string>(name), "VARCHAR")
    {
        public override async Task WriteAsync(ParquetRowGroupWriter group, Slab slab, CancellationToken ct) =>
            await group.WriteAsync(Field, Broadcast(slab, read)!);
    }
}
