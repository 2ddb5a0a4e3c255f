using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Output;

/// <summary>
/// Writes outputs as NetCDF (64-bit offset format) with the CF conventions. A file is the header, which ends with the axes, and one
/// record per output, so the records can be written separately and concatenated.
/// </summary>
internal static class NetCdfFormat
{
    private const int DimensionTag = 10;
    private const int VariableTag = 11;
    private const int AttributeTag = 12;
    private const int CharType = 2;
    private const int DoubleType = 6;
    private const string Edge = "_edge";

    /// <summary>The header for outputs with the fields of this one, with a record count of 0.</summary>
    public static byte[] Header(Snapshot snapshot, ProgramPlan plan, string program)
    {
        var (rows, columns) = snapshot.Parts is [var part, ..] ? (part.Window.Rows, part.Window.Columns) : (1, 1);
        List<(FieldAxis Axis, int Length)> axes = [(plan.Columns ?? new FieldAxis("column", 0, 1), columns)];
        if (rows > 1 || plan.Rows is not null)
            axes.Insert(0, (plan.Rows ?? new FieldAxis("row", 0, 1), rows));
        var (names, centres) = (FieldNames(snapshot).ToList(), axes.ToList());
        foreach (var (axis, length) in centres.Where(a => names.Exists(name => IsOnEdges(name, a.Axis))))
            axes.Add((new FieldAxis(axis.Name + Edge, axis.First - (axis.Spacing / 2), axis.Spacing), length));
        List<Variable> variables =
        [
            .. axes.Select((a, i) => new Variable(a.Axis.Name, [i + 1], a.Length, AxisAttributes(a.Axis.Name, plan))),
            new("time", [0], 1, [("long_name", $"simulated time ({plan.TimeUnit})"), ("units", plan.TimeUnit == "s" ? "s" : "1")]),
            new("step", [0], 1, [("long_name", "time step"), ("units", "1")]),
            .. names.Select(name => new Variable(name, DimensionsOf(name), (long)rows * columns, Attributes(name, plan))),
        ];

        using var stream = new MemoryStream();
        // Offsets have a fixed width, so the first pass finds the length that the second needs.
        for (var pass = 0; pass < 2; pass++)
        {
            var offset = stream.Position;
            stream.Position = 0;
            stream.Write("CDF\x02"u8);
            WriteInts(stream, 0, DimensionTag, axes.Count + 1);
            foreach (var (name, length) in axes.Select(a => (a.Axis.Name, a.Length)).Prepend(("time", 0)))
            {
                WriteString(stream, name);
                WriteInts(stream, length);
            }
            WriteAttributes(stream, [("Conventions", "CF-1.8"), ("source", $"Pipeline, program {program}")]);
            WriteInts(stream, VariableTag, variables.Count);
            foreach (var variable in variables)
            {
                WriteString(stream, variable.Name);
                WriteInts(stream, [variable.Dimensions.Length, .. variable.Dimensions]);
                WriteAttributes(stream, variable.Attributes);
                var size = Math.Min(variable.Count * sizeof(double), uint.MaxValue);
                if (size == uint.MaxValue && variable != variables[^1])
                    throw new SimulationException("A NetCDF file can have only one field above 4 GB.", "Write the fields as Parquet.");
                WriteInts(stream, DoubleType, (int)size, (int)(offset >> 32), (int)offset);
                offset += variable.Count * sizeof(double);
            }
        }
        foreach (var (axis, length) in axes)
            stream.Write(Encode([.. Enumerable.Range(0, length).Select(i => axis.First + i * axis.Spacing)]));
        return stream.ToArray();

        bool IsOnEdges(string field, FieldAxis axis) => plan.Staggered.GetValueOrDefault(field) == axis.Name;

        int[] DimensionsOf(string field) =>
            [0, .. centres.Select(c => 1 + axes.FindIndex(a => a.Axis.Name == c.Axis.Name + (IsOnEdges(field, c.Axis) ? Edge : "")))];
    }

    /// <summary>Writes the record of one output.</summary>
    public static async Task WriteRecordAsync(Stream stream, StoredSnapshot output, long step, CancellationToken ct)
    {
        await stream.WriteAsync(Encode([output.Header.Time, step]), ct);
        foreach (var name in output.FieldNames)
        {
            foreach (var band in TileFormat.BandsOf(output.Shape))
                await stream.WriteAsync(Encode(await output.ReadAsync(name, band, ct)), ct);
        }
    }

    /// <summary>Values as a file has them.</summary>
    public static byte[] Encode(ReadOnlySpan<double> values)
    {
        var bytes = new byte[values.Length * sizeof(double)];
        BinaryPrimitives.ReverseEndianness(MemoryMarshal.Cast<double, long>(values), MemoryMarshal.Cast<byte, long>(bytes.AsSpan()));
        return bytes;
    }

    /// <summary>Sets the number of records that follow a header.</summary>
    public static void SetRecordCount(byte[] header, int count) => BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(4), count);

    private static IEnumerable<string> FieldNames(Snapshot snapshot) => snapshot.Parts.Select(p => p.Name).Distinct(StringComparer.Ordinal);

    private static (string, string)[] Attributes(string name, ProgramPlan plan) =>
        [("long_name", name), ("units", plan.Units.GetValueOrDefault(name, "1"))];

    private static (string, string)[] AxisAttributes(string name, ProgramPlan plan) => name switch
    {
        _ when name.EndsWith(Edge, StringComparison.Ordinal) => AxisAttributes(name[..^Edge.Length], plan),
        "latitude" => [.. Attributes(name, plan), ("standard_name", name), ("axis", "Y")],
        "longitude" => [.. Attributes(name, plan), ("standard_name", name), ("axis", "X")],
        "x" or "y" => [.. Attributes(name, plan), ("axis", name.ToUpperInvariant())],
        _ => Attributes(name, plan),
    };

    private static void WriteAttributes(Stream stream, (string Name, string Value)[] attributes)
    {
        WriteInts(stream, AttributeTag, attributes.Length);
        foreach (var (name, value) in attributes)
        {
            WriteString(stream, name);
            WriteInts(stream, CharType);
            WriteString(stream, value);
        }
    }

    private static void WriteString(Stream stream, string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        WriteInts(stream, bytes.Length);
        stream.Write(bytes);
        stream.Write(new byte[-bytes.Length & 3]);
    }

    private static void WriteInts(Stream stream, params ReadOnlySpan<int> values)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        foreach (var value in values)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes, value);
            stream.Write(bytes);
        }
    }

    private sealed record Variable(string Name, int[] Dimensions, long Count, (string, string)[] Attributes);
}
